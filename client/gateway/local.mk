# The parsers and encodings of S3 that need no HTTP server. `dfs-client import` uses them too.
noinst_LIBRARIES += client/gateway/libs3protocol.a
client_gateway_libs3protocol_a_SOURCES = \
	client/gateway/http/url.c client/gateway/http/url.h \
	client/gateway/s3/protocol/bucket_documents.c client/gateway/s3/protocol/bucket_documents.h \
	client/gateway/s3/protocol/bucket_policy.c client/gateway/s3/protocol/bucket_policy.h \
	client/gateway/s3/protocol/bucket_name.c client/gateway/s3/protocol/bucket_name.h \
	client/gateway/s3/protocol/checksum.c client/gateway/s3/protocol/checksum.h \
	client/gateway/s3/protocol/content.c client/gateway/s3/protocol/content.h \
	client/gateway/s3/protocol/cors_rules.c client/gateway/s3/protocol/cors_rules.h \
	client/gateway/s3/protocol/failure_table.c \
	client/gateway/s3/protocol/iam_policy.c client/gateway/s3/protocol/iam_policy.h \
	client/gateway/s3/protocol/policy_reader.c client/gateway/s3/protocol/policy_reader.h \
	client/gateway/s3/protocol/iso_time.c client/gateway/s3/protocol/iso_time.h \
	client/gateway/s3/protocol/key_escape.c client/gateway/s3/protocol/key_escape.h \
	client/gateway/s3/protocol/lifecycle_document.c \
	client/gateway/s3/protocol/md5.c client/gateway/s3/protocol/md5.h \
	client/gateway/s3/protocol/mime.c client/gateway/s3/protocol/mime.h \
	client/gateway/s3/protocol/notification.c client/gateway/s3/protocol/notification.h \
	client/gateway/s3/protocol/schema.c client/gateway/s3/protocol/schema.h \
	client/gateway/s3/protocol/stored_headers.c client/gateway/s3/protocol/stored_headers.h \
	client/gateway/s3/protocol/tags.c client/gateway/s3/protocol/tags.h

# The rest of dfs-gateway but its main (), for tests.
noinst_LIBRARIES += client/gateway/libgateway.a
client_gateway_libgateway_a_SOURCES = \
	client/gateway/cluster/backend.c client/gateway/cluster/backend.h \
	client/gateway/cluster/backend_pool.c client/gateway/cluster/backend_pool.h \
	client/gateway/cluster/keyring.c client/gateway/cluster/keyring.h \
	client/gateway/cluster/status_cache.c client/gateway/cluster/status_cache.h \
	client/gateway/cluster/name_cache.c client/gateway/cluster/name_cache.h \
	client/gateway/http/access_log.c client/gateway/http/access_log.h \
	client/gateway/http/errors.c client/gateway/http/errors.h \
	client/gateway/http/exchange.h \
	client/gateway/http/peer.c client/gateway/http/peer.h \
	client/gateway/http/range.c client/gateway/http/range.h \
	client/gateway/http/request.c client/gateway/http/request.h \
	client/gateway/http/ring.c client/gateway/http/ring.h \
	client/gateway/http/ports.c client/gateway/http/ports.h \
	client/gateway/http/scheme.c client/gateway/http/scheme.h \
	client/gateway/http/send.c client/gateway/http/send.h \
	client/gateway/http/server.c client/gateway/http/server.h \
	client/gateway/http/slots.c client/gateway/http/slots.h \
	client/gateway/http/tls.c client/gateway/http/tls.h \
	client/gateway/metrics/exporter.c client/gateway/metrics/exporter.h \
	client/gateway/metrics/request_stats.c client/gateway/metrics/request_stats.h \
	client/gateway/gateway.h \
	client/gateway/s3/protocol/bucket_replies.c client/gateway/s3/protocol/bucket_replies.h \
	client/gateway/s3/protocol/failure.c client/gateway/s3/protocol/failure.h \
	client/gateway/s3/protocol/form.c client/gateway/s3/protocol/form.h \
	client/gateway/s3/protocol/xml.c client/gateway/s3/protocol/xml.h \
	client/gateway/s3/signature/form_policy.c client/gateway/s3/signature/form_policy.h \
	client/gateway/s3/signature/signature.c client/gateway/s3/signature/signature.h \
	client/gateway/s3/signature/signature_v2.c \
	client/gateway/s3/request/body.c client/gateway/s3/request/body.h \
	client/gateway/s3/request/chunked.c client/gateway/s3/request/chunked.h \
	client/gateway/s3/request/context.c client/gateway/s3/request/context.h \
	client/gateway/s3/request/path.c client/gateway/s3/request/path.h \
	client/gateway/s3/request/permit.c client/gateway/s3/request/permit.h \
	client/gateway/s3/events/delivery.c \
	client/gateway/s3/events/events.h \
	client/gateway/s3/events/format.c \
	client/gateway/s3/events/watch.c \
	client/gateway/s3/events/webhook.c \
	client/gateway/s3/storage/acl.c client/gateway/s3/storage/acl.h \
	client/gateway/s3/storage/assemble.c client/gateway/s3/storage/assemble.h \
	client/gateway/s3/storage/encryption.c client/gateway/s3/storage/encryption.h \
	client/gateway/s3/storage/headers.c client/gateway/s3/storage/headers.h \
	client/gateway/s3/storage/ingest.c client/gateway/s3/storage/ingest.h \
	client/gateway/s3/storage/metadata.c client/gateway/s3/storage/metadata.h \
	client/gateway/s3/storage/object.c client/gateway/s3/storage/object.h \
	client/gateway/s3/auth.c client/gateway/s3/auth.h \
	client/gateway/s3/storage/settings.c client/gateway/s3/storage/settings.h \
	client/gateway/s3/storage/versions.c client/gateway/s3/storage/versions.h \
	client/gateway/s3/subresources/acl_ops.c \
	client/gateway/s3/subresources/cors.c client/gateway/s3/subresources/cors.h \
	client/gateway/s3/subresources/encryption_ops.c \
	client/gateway/s3/subresources/lock_ops.c \
	client/gateway/s3/subresources/operations.h \
	client/gateway/s3/subresources/policy_ops.c \
	client/gateway/s3/subresources/settings_ops.c \
	client/gateway/s3/subresources/tagging.c \
	client/gateway/s3/subresources/unsupported.c \
	client/gateway/s3/buckets/buckets.c \
	client/gateway/s3/buckets/dir_scan.c client/gateway/s3/buckets/dir_scan.h \
	client/gateway/s3/buckets/dir_walk.c \
	client/gateway/s3/buckets/key_walk.c client/gateway/s3/buckets/key_walk.h \
	client/gateway/s3/buckets/list_objects.c \
	client/gateway/s3/buckets/operations.h \
	client/gateway/s3/objects/attributes.c \
	client/gateway/s3/objects/copy.c client/gateway/s3/objects/copy.h \
	client/gateway/s3/objects/delete.c \
	client/gateway/s3/objects/get_put.c \
	client/gateway/s3/objects/operations.h \
	client/gateway/s3/objects/removal.c client/gateway/s3/objects/removal.h \
	client/gateway/s3/objects/post.c client/gateway/s3/objects/post.h \
	client/gateway/s3/multipart/multipart.c client/gateway/s3/multipart/multipart.h \
	client/gateway/s3/multipart/multipart_complete.c \
	client/gateway/s3/multipart/multipart_target.c \
	client/gateway/s3/multipart/multipart_list.c \
	client/gateway/s3/multipart/operations.h \
	client/gateway/s3/routes.c client/gateway/s3/routes.h \
	client/gateway/s3/minio.c client/gateway/s3/minio.h \
	client/gateway/s3/protocol/assume_role.c client/gateway/s3/protocol/assume_role.h \
	client/gateway/s3/sts.c client/gateway/s3/sts.h \
	client/gateway/s3/router.c client/gateway/s3/router.h \
	client/gateway/web/api.c client/gateway/web/api.h \
	client/gateway/web/assets.h \
	client/gateway/web/dashboard.c client/gateway/web/dashboard.h \
	client/gateway/web/files.c client/gateway/web/files.h \
	client/gateway/web/files_history.c \
	client/gateway/web/files_archive.c client/gateway/web/files_copy.c \
	client/gateway/web/zip.c client/gateway/web/zip.h \
	client/gateway/web/files_list.c client/gateway/web/files_preview.c \
	client/gateway/web/files_search.c client/gateway/web/account.c client/gateway/web/overview.c \
	client/gateway/web/attempts.c client/gateway/web/attempts.h \
	client/gateway/pam.c client/gateway/pam.h \
	client/gateway/web/sso.c client/gateway/web/sso.h \
	client/gateway/web/passwords.c client/gateway/web/passwords.h \
	client/gateway/web/resumable.c client/gateway/web/resumable.h \
	client/gateway/web/keys.c client/gateway/web/keys.h \
	client/gateway/web/login.c client/gateway/web/login.h \
	client/gateway/web/links/download_links.c client/gateway/web/links/download_links.h \
	client/gateway/web/links/unfinished.c client/gateway/web/links/unfinished.h \
	client/gateway/web/links/visits.c client/gateway/web/links/visits.h \
	client/gateway/web/folder_settings.c client/gateway/web/manage.h \
	client/gateway/web/snapshots.c client/gateway/web/users.c client/gateway/web/versions.c \
	client/gateway/web/router.c client/gateway/web/router.h
nodist_client_gateway_libgateway_a_SOURCES = client/gateway/web/assets.c
client_gateway_libgateway_a_CFLAGS = $(AM_CFLAGS) $(MICROHTTPD_CFLAGS) $(GNUTLS_CFLAGS) $(ARCHIVE_CFLAGS)

# The page goes into the program.
web_assets = \
	client/gateway/web/index.html client/gateway/web/style.css client/gateway/web/icon.svg \
	client/gateway/web/access.js client/gateway/web/api.js client/gateway/web/dom.js \
	client/gateway/web/files.js client/gateway/web/icons.js \
	client/gateway/web/buckets.js client/gateway/web/main.js client/gateway/web/past.js client/gateway/web/place.js \
	client/gateway/web/safety.js client/gateway/web/servers.js \
	client/gateway/web/storage.js client/gateway/web/sharing.js \
	client/gateway/web/snapshots.js client/gateway/web/users.js \
	client/gateway/web/audit.js client/gateway/web/groups.js client/gateway/web/twins.js \
	client/gateway/web/links.js client/gateway/web/link.html \
	client/gateway/web/link.css client/gateway/web/visit.js \
	client/gateway/web/speed.js client/gateway/web/types.js client/gateway/web/uploads.js \
	client/gateway/web/account.js client/gateway/web/login.js client/gateway/web/me.js \
	client/gateway/web/home.js client/gateway/web/listing.js client/gateway/web/table.js \
	client/gateway/web/actions.js client/gateway/web/picker.js client/gateway/web/preview.js \
	client/gateway/web/overview.js client/gateway/web/quotas.js client/gateway/web/send.js \
	client/gateway/web/words.js
client/gateway/web/assets.c: $(web_assets) $(DYGRAPHS) client/gateway/web/assets.awk
	$(AM_V_GEN)$(MKDIR_P) client/gateway/web && cd $(srcdir) && \
	LC_ALL=C $(AWK) -f client/gateway/web/assets.awk $(web_assets) $(DYGRAPHS) >$(abs_builddir)/$@.tmp && \
	mv $(abs_builddir)/$@.tmp $(abs_builddir)/$@
EXTRA_DIST += $(web_assets) client/gateway/web/assets.awk
CLEANFILES += client/gateway/web/assets.c

bin_PROGRAMS += client/dfs-gateway
client_dfs_gateway_SOURCES = common/daemon/getpid.c client/gateway/main.c \
	client/gateway/address.c client/gateway/address.h
client_dfs_gateway_LDADD = $(gateway_libs)

gateway_libs = client/gateway/libgateway.a client/gateway/libs3protocol.a msgs/s3/libs3.a client/link/liblink.a client/tool/libdfstool.a \
	$(libdfs_libs) \
	$(JANSSON_LIBS) $(MICROHTTPD_LIBS) $(GNUTLS_LIBS) $(ARCHIVE_LIBS) $(EXPAT_LIBS) $(UNISTRING_LIBS) $(ZXCVBN_LIBS) $(PAM_LIBS) -lm
UNIT_TESTS += t/unit/client/gateway/gateway_http
t_unit_client_gateway_gateway_http_SOURCES = t/unit/client/gateway/gateway_http.c
t_unit_client_gateway_gateway_http_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/gateway/gateway_attempts
t_unit_client_gateway_gateway_attempts_SOURCES = t/unit/client/gateway/gateway_attempts.c
t_unit_client_gateway_gateway_attempts_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/gateway/gateway_s3
t_unit_client_gateway_gateway_s3_SOURCES = t/unit/client/gateway/gateway_s3.c
t_unit_client_gateway_gateway_s3_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/gateway/gateway_checksums
t_unit_client_gateway_gateway_checksums_SOURCES = t/unit/client/gateway/gateway_checksums.c
t_unit_client_gateway_gateway_checksums_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/gateway/gateway_documents
t_unit_client_gateway_gateway_documents_SOURCES = t/unit/client/gateway/gateway_documents.c
t_unit_client_gateway_gateway_documents_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/gateway/gateway_delivery
t_unit_client_gateway_gateway_delivery_SOURCES = t/unit/client/gateway/gateway_delivery.c
t_unit_client_gateway_gateway_delivery_LDADD = $(gateway_libs) $(CMOCKA_LIBS)
t_unit_client_gateway_gateway_delivery_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=dfs_open,--wrap=client_has_level,--wrap=thread_sem_wait,--wrap=clock_mono \
	-Wl,--wrap=dfs_events_register,--wrap=dfs_events_read,--wrap=dfs_events_destroy \
	-Wl,--wrap=dfs_events_acknowledge,--wrap=client_events_finish,--wrap=dfs_close \
	-Wl,--wrap=event_format,--wrap=webhook_post

# The fuzzers are ordinary tests too. With --enable-fuzz, they run a guided search.
UNIT_TESTS += t/fuzz/documents
t_fuzz_documents_SOURCES = t/fuzz/documents.c
t_fuzz_documents_LDADD = $(gateway_libs)
UNIT_TESTS += t/fuzz/gateway
t_fuzz_gateway_SOURCES = t/fuzz/gateway.c
t_fuzz_gateway_LDADD = $(gateway_libs)
UNIT_TESTS += t/fuzz/sts
t_fuzz_sts_SOURCES = t/fuzz/sts.c
t_fuzz_sts_LDADD = $(gateway_libs)
if FUZZ
noinst_PROGRAMS += t/fuzz/sts_search
t_fuzz_sts_search_SOURCES = t/fuzz/sts.c
t_fuzz_sts_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_sts_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_sts_search_LDADD = $(gateway_libs)
noinst_PROGRAMS += t/fuzz/documents_search
t_fuzz_documents_search_SOURCES = t/fuzz/documents.c
t_fuzz_documents_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_documents_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_documents_search_LDADD = $(gateway_libs)
noinst_PROGRAMS += t/fuzz/gateway_search
t_fuzz_gateway_search_SOURCES = t/fuzz/gateway.c
t_fuzz_gateway_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_gateway_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_gateway_search_LDADD = $(gateway_libs)
endif


EXTRA_DIST += t/lib/gateway.sh t/bench/s3 t/lib/package.json t/lib/package-lock.json
