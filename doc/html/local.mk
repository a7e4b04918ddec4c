# `make html` renders the manual in manual/ of the build directory, if configure has found the tools.
EXTRA_DIST += doc/html/hooks.py doc/html/mkdocs.yml doc/html/theme

.PHONY: html-manual clean-html-manual install-html-manual uninstall-html-manual
html-local: html-manual
install-data-local: install-html-manual
uninstall-local: uninstall-html-manual
clean-local: clean-html-manual
t/0003-install.log t/0013-html-manual.log: html-manual

if HTML_MANUAL
html-manual: manual/search-index.js
# Pages that an earlier version has installed are removed first.
install-html-manual: html-manual uninstall-html-manual
	cd manual && for d in $$(find . -type d); do \
		$(MKDIR_P) "$(DESTDIR)$(docdir)/html/$$d" && \
		find $$d -maxdepth 1 -type f -exec $(INSTALL_DATA) -t "$(DESTDIR)$(docdir)/html/$$d" {} + || exit 1; \
	done
else
html-manual:
	@echo "The HTML manual is omitted. It needs mkdocs, python3-pymdownx and mandoc: install them and run configure again."
install-html-manual: html-manual
endif

# The index is written last. The directories are prerequisites because removing a page changes them.
html_sources = $(shell find $(srcdir)/doc -name '.*' -prune -o -name generate -prune -o -print)
manual/search-index.js: $(html_sources) Makefile
	$(AM_V_GEN)DFS_VERSION=$(VERSION) MANDOC=$(MANDOC) PYTHONDONTWRITEBYTECODE=1 LC_ALL=C.UTF-8 \
		$(MKDOCS) build --quiet --config-file $(srcdir)/doc/html/mkdocs.yml --site-dir "$$PWD/manual"

uninstall-html-manual:
	rm -rf "$(DESTDIR)$(docdir)/html"
clean-html-manual:
	rm -rf manual
