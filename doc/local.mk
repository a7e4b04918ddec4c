# The manual. Its pages link to each other, so it is installed with the same layout.
dist_man_MANS += doc/man/dfs-client.1 doc/man/dfs-client-access.1 doc/man/dfs-client-admin.1 \
	doc/man/dfs-client-buckets.1 doc/man/dfs-client-encryption.1 \
	doc/man/dfs-client-files.1 doc/man/dfs-client-history.1 doc/man/dfs-client-mirrors.1 \
	doc/man/dfs-client-status.1 doc/man/dfs-cluster.1 doc/man/cluster.cfg.5 \
	doc/man/dfs-gateway.8 doc/man/dfs-link.8
dist_doc_DATA = doc/README.md doc/NEWS.md doc/architecture.md doc/hacking.md doc/testing.md doc/writing.md
EXTRA_DIST += doc/admin doc/design doc/format doc/guide doc/images doc/intro doc/protocol doc/reference \
	doc/start scripts/screenshots
manual_files = admin/*.md design/*.md examples/*.c format/*.md guide/*.md images/*.png images/*.svg \
	intro/*.md protocol/*.md reference/*.md start/*.md

.PHONY: install-manual uninstall-manual
install-data-local: install-manual
uninstall-local: uninstall-manual
install-manual:
	for f in $$(cd "$(srcdir)/doc" && echo $(manual_files)); do \
		$(MKDIR_P) "$(DESTDIR)$(docdir)/$${f%/*}" && \
		$(INSTALL_DATA) "$(srcdir)/doc/$$f" "$(DESTDIR)$(docdir)/$$f" || exit 1; \
	done
uninstall-manual:
	for f in $$(cd "$(srcdir)/doc" && echo $(manual_files)); do rm -f "$(DESTDIR)$(docdir)/$$f"; done
