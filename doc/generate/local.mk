# Files that are generated from tables in the code. They are committed, so that they can be read in
# the source tree. To add one, append its path to generated_docs, and write a rule for
# generated/PATH that depends on its generator and runs `$(generate_doc) COMMAND >$@`.
generated_docs =
generate_doc = $(AM_V_GEN)$(MKDIR_P) $(@D) &&

check_PROGRAMS += doc/generate/tables
doc_generate_tables_SOURCES = doc/generate/tables.c
doc_generate_tables_LDADD = $(msgs_libs) $(JANSSON_LIBS)
EXTRA_DIST += doc/generate/reference.py
generated/tables.json: doc/generate/tables$(EXEEXT)
	$(generate_doc) doc/generate/tables >$@.new && mv $@.new $@

# These files are edited in place, except for the parts that are marked as generated.
reference_docs = doc/man/cluster.cfg.5 etc/cluster.cfg \
	doc/reference/conditions.md doc/reference/exit-codes.md doc/reference/json.md doc/reference/metrics.md \
	doc/man/dfs-broker.8 doc/man/dfs-gateway.8 doc/man/dfs-link.8 doc/man/dfs-worker.8
generated/doc/man/dfs-broker.8: broker/dfs-broker$(EXEEXT)
generated/doc/man/dfs-gateway.8: client/dfs-gateway$(EXEEXT)
generated/doc/man/dfs-link.8: client/dfs-link$(EXEEXT)
generated/doc/man/dfs-worker.8: worker/dfs-worker$(EXEEXT)
generated_docs += $(reference_docs)
$(reference_docs:%=generated/%): generated/tables.json
	$(generate_doc) python3 $(srcdir)/doc/generate/reference.py $< $(@:generated/%=$(srcdir)/%) >$@

command_dumps = doc/generate/dump_client doc/generate/dump_cluster
check_PROGRAMS += doc/generate/dump_client doc/generate/dump_cluster
doc_generate_dump_client_SOURCES = doc/generate/dump_commands.c
doc_generate_dump_client_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=client_info
doc_generate_dump_client_LDADD = $(client_dfs_client_LDADD)
doc_generate_dump_cluster_SOURCES = doc/generate/dump_commands.c
doc_generate_dump_cluster_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=cluster_info
doc_generate_dump_cluster_LDADD = $(client_dfs_cluster_LDADD)
EXTRA_DIST += doc/generate/commands.py
# commands.py replaces only the marked regions of these files, and keeps the text around them.
command_docs = doc/reference/aliases.md doc/reference/commands.md etc/completion/dfs-client etc/completion/_dfs \
	doc/man/dfs-client.1 doc/man/dfs-client-access.1 doc/man/dfs-client-admin.1 doc/man/dfs-client-buckets.1 doc/man/dfs-client-encryption.1 \
	doc/man/dfs-client-files.1 doc/man/dfs-client-history.1 doc/man/dfs-client-mirrors.1 \
	doc/man/dfs-client-status.1 doc/man/dfs-cluster.1
generated_docs += $(command_docs)
$(command_docs:%=generated/%): $(command_dumps)
	$(generate_doc) python3 $(srcdir)/doc/generate/commands.py $(@:generated/%=$(srcdir)/%) $(command_dumps) >$@

EXTRA_DIST += doc/generate/api.py
generated_docs += $(api_man_pages)
$(api_man_pages:%=generated/%):
	$(generate_doc) python3 $(srcdir)/doc/generate/api.py $(@:generated/%=$(srcdir)/%) \
		$(srcdir)/client/lib/dfs*.h $(srcdir)/common/dfs_error.h >$@

fresh_docs = $(generated_docs:%=generated/%)
.PHONY: update-docs check-docs clean-generated-docs $(fresh_docs)
update-docs: $(fresh_docs)
	@for f in $(generated_docs); do \
		cmp -s generated/$$f "$(srcdir)/$$f" || { echo "updating $$f" && cp generated/$$f "$(srcdir)/$$f"; } || exit 1; \
	done
check-docs: $(fresh_docs)
	@status=0; for f in $(generated_docs); do \
		diff -u "$(srcdir)/$$f" generated/$$f || { echo "$$f is out of date: run 'make update-docs'"; status=1; }; \
	done; exit $$status
clean-local: clean-generated-docs
clean-generated-docs:
	rm -rf generated
