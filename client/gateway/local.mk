# Everything of dfs-gateway but its main (), for tests.
noinst_LIBRARIES += client/gateway/libgateway.a
client_gateway_libgateway_a_SOURCES = \
	client/gateway/gateway.h \
	client/gateway/store.c client/gateway/store.h \
	client/gateway/stores.c client/gateway/stores.h \
	client/gateway/http/errors.c client/gateway/http/errors.h \
	client/gateway/http/exchange.h \
	client/gateway/http/range.c client/gateway/http/range.h \
	client/gateway/http/request.c client/gateway/http/request.h \
	client/gateway/http/ring.c client/gateway/http/ring.h \
	client/gateway/http/send.c client/gateway/http/send.h \
	client/gateway/http/server.c client/gateway/http/server.h \
	client/gateway/http/tls.c client/gateway/http/tls.h \
	client/gateway/http/url.c client/gateway/http/url.h \
	client/gateway/metrics/counts.c client/gateway/metrics/counts.h \
	client/gateway/metrics/page.c client/gateway/metrics/page.h \
	client/gateway/metrics/watch.c client/gateway/metrics/watch.h \
	client/gateway/s3/acl.c client/gateway/s3/acl.h \
	client/gateway/s3/assemble.c client/gateway/s3/assemble.h \
	client/gateway/s3/attached.c client/gateway/s3/attached.h \
	client/gateway/s3/attributes.c \
	client/gateway/s3/auth.c client/gateway/s3/auth.h \
	client/gateway/s3/body.c client/gateway/s3/body.h \
	client/gateway/s3/buckets.c \
	client/gateway/s3/checksum.c client/gateway/s3/checksum.h \
	client/gateway/s3/chunked.c client/gateway/s3/chunked.h \
	client/gateway/s3/content.c client/gateway/s3/content.h \
	client/gateway/s3/context.c client/gateway/s3/context.h \
	client/gateway/s3/copy.c client/gateway/s3/copy.h \
	client/gateway/s3/cors.c client/gateway/s3/cors.h \
	client/gateway/s3/delete.c \
	client/gateway/s3/door.c client/gateway/s3/door.h \
	client/gateway/s3/failure.c client/gateway/s3/failure.h \
	client/gateway/s3/form.c client/gateway/s3/form.h \
	client/gateway/s3/form_policy.c client/gateway/s3/form_policy.h \
	client/gateway/s3/gather.c client/gateway/s3/gather.h \
	client/gateway/s3/key_text.c client/gateway/s3/key_text.h \
	client/gateway/s3/keyring.c client/gateway/s3/keyring.h \
	client/gateway/s3/keys.c client/gateway/s3/keys.h \
	client/gateway/s3/lists.c \
	client/gateway/s3/md5.c client/gateway/s3/md5.h \
	client/gateway/s3/meta.c client/gateway/s3/meta.h \
	client/gateway/s3/mime.c client/gateway/s3/mime.h \
	client/gateway/s3/objects.c \
	client/gateway/s3/parts.c client/gateway/s3/parts.h \
	client/gateway/s3/parts_finish.c \
	client/gateway/s3/parts_list.c \
	client/gateway/s3/place.c client/gateway/s3/place.h \
	client/gateway/s3/post.c client/gateway/s3/post.h \
	client/gateway/s3/routes.c client/gateway/s3/routes.h \
	client/gateway/s3/settings.c \
	client/gateway/s3/sign.c client/gateway/s3/sign.h \
	client/gateway/s3/sign2.c \
	client/gateway/s3/store_object.c client/gateway/s3/store_object.h \
	client/gateway/s3/tags.c client/gateway/s3/tags.h \
	client/gateway/s3/walk.c client/gateway/s3/walk.h \
	client/gateway/s3/xml.c client/gateway/s3/xml.h \
	client/gateway/web/access.c client/gateway/web/access.h \
	client/gateway/web/assets.h \
	client/gateway/web/door.c client/gateway/web/door.h \
	client/gateway/web/files.c client/gateway/web/files.h \
	client/gateway/web/login.c client/gateway/web/login.h \
	client/gateway/web/past.c \
	client/gateway/web/state.c client/gateway/web/state.h \
	client/gateway/web/tar.c
nodist_client_gateway_libgateway_a_SOURCES = client/gateway/web/assets.c
client_gateway_libgateway_a_CFLAGS = $(AM_CFLAGS) $(MICROHTTPD_CFLAGS) $(GNUTLS_CFLAGS) $(ARCHIVE_CFLAGS) \
	$(EXPAT_CFLAGS)

# The page goes into the program.
web_assets = \
	client/gateway/web/index.html client/gateway/web/style.css client/gateway/web/icon.svg \
	client/gateway/web/access.js client/gateway/web/api.js client/gateway/web/dom.js \
	client/gateway/web/files.js client/gateway/web/icons.js \
	client/gateway/web/main.js client/gateway/web/past.js \
	client/gateway/web/safety.js client/gateway/web/servers.js \
	client/gateway/web/speed.js client/gateway/web/types.js client/gateway/web/uploads.js \
	client/gateway/web/words.js
client/gateway/web/assets.c: $(web_assets) client/gateway/web/assets.awk
	$(AM_V_GEN)$(MKDIR_P) client/gateway/web && cd $(srcdir) && \
	LC_ALL=C $(AWK) -f client/gateway/web/assets.awk $(web_assets) >$(abs_builddir)/$@.tmp && \
	mv $(abs_builddir)/$@.tmp $(abs_builddir)/$@
EXTRA_DIST += $(web_assets) client/gateway/web/assets.awk
CLEANFILES += client/gateway/web/assets.c

bin_PROGRAMS += client/dfs-gateway
client_dfs_gateway_SOURCES = client/gateway/main.c
client_dfs_gateway_LDADD = $(gateway_libs)

gateway_libs = client/gateway/libgateway.a client/tool/libdfstool.a \
	client/libdfs-internal.la msgs/libmsgs.la \
	$(JANSSON_LIBS) $(MICROHTTPD_LIBS) $(GNUTLS_LIBS) $(ARCHIVE_LIBS) $(EXPAT_LIBS) -lm
UNIT_TESTS += t/unit/gateway_http
t_unit_gateway_http_SOURCES = t/unit/gateway_http.c
t_unit_gateway_http_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/gateway_s3
t_unit_gateway_s3_SOURCES = t/unit/gateway_s3.c
t_unit_gateway_s3_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/gateway_checksums
t_unit_gateway_checksums_SOURCES = t/unit/gateway_checksums.c
t_unit_gateway_checksums_LDADD = $(gateway_libs) $(CMOCKA_LIBS)

# The fuzzer is an ordinary test, too; with --enable-fuzz it searches.
UNIT_TESTS += t/fuzz/gateway
t_fuzz_gateway_SOURCES = t/fuzz/gateway.c
t_fuzz_gateway_LDADD = $(gateway_libs)
if FUZZ
noinst_PROGRAMS += t/fuzz/gateway_search
t_fuzz_gateway_search_SOURCES = t/fuzz/gateway.c
t_fuzz_gateway_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_gateway_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_gateway_search_LDADD = $(gateway_libs)
endif


SHELL_TESTS += t/5200-s3.t t/5210-s3-clients.t t/5220-s3-features.t t/5230-one-file.t \
	t/5300-web.t t/5310-web-safety.t t/5400-metrics.t
EXTRA_DIST += t/lib/gateway.sh t/bench/s3 t/lib/package.json t/lib/package-lock.json t/data/alerts.yml t/s3/cases.py t/s3/idle.pl t/s3/nested.py t/s3/suite.py \
	t/s3/features.py t/s3/model.py t/web/upload.mjs t/s3/modern.mjs t/web/drive.mjs t/web/screenshots.mjs t/web/tsconfig.json
