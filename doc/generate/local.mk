# Files that are generated from tables in the code. They are committed, so that they can be read in
# the source tree. To add one, append its path to generated_docs, and write a rule for
# generated/PATH that depends on its generator and runs `$(generate_doc) COMMAND >$@`.
generated_docs =
generate_doc = $(AM_V_GEN)$(MKDIR_P) $(@D) &&

generated_docs += doc/reference/conditions.md
generated/doc/reference/conditions.md:
	$(generate_doc) $(srcdir)/scripts/conditions >$@

command_dumps = doc/generate/dump_client doc/generate/dump_cluster
check_PROGRAMS += doc/generate/dump_client doc/generate/dump_cluster
doc_generate_dump_client_SOURCES = doc/generate/dump_commands.c
doc_generate_dump_client_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=client_info
doc_generate_dump_client_LDADD = $(client_dfs_client_LDADD)
doc_generate_dump_cluster_SOURCES = doc/generate/dump_commands.c
doc_generate_dump_cluster_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=cluster_info
doc_generate_dump_cluster_LDADD = $(client_dfs_cluster_LDADD)
EXTRA_DIST += doc/generate/commands.py
generated_docs += doc/reference/aliases.md
generated/doc/reference/aliases.md: $(command_dumps)
	$(generate_doc) python3 $(srcdir)/doc/generate/commands.py $(command_dumps) >$@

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
