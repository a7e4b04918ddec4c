# The command-line framework and the output code that dfs-client, dfs-cluster and
# dfs-gateway share. It must not depend on any of these programs.
noinst_LIBRARIES += client/tool/libdfstool.a
client_tool_libdfstool_a_SOURCES = \
	client/tool/access_keys.c client/tool/access_keys.h \
	client/tool/anonymous.c client/tool/anonymous.h \
	client/tool/bucket_remove.c client/tool/bucket_remove.h \
	client/tool/tls/certificate.c client/tool/tls/certificate.h \
	client/tool/credentials.c client/tool/credentials.h \
	client/tool/buckets.c client/tool/buckets.h \
	client/tool/command/abbreviations.c \
	client/tool/command/aliases.c \
	client/tool/command/command.h \
	client/tool/command/help.c \
	client/tool/command/lookup.c \
	client/tool/command/options.c \
	client/tool/command/suggest.c \
	client/tool/command/values.c \
	client/tool/folders.c client/tool/folders.h \
	client/tool/look.c client/tool/look.h \
	client/tool/node_versions.c client/tool/node_versions.h \
	client/tool/master_key.c client/tool/master_key.h \
	client/tool/master_key_file.c client/tool/master_key_file.h \
	client/tool/master_key_rotate.c \
	client/tool/option.h \
	client/tool/output.c client/tool/output.h \
	client/tool/output_health.c client/tool/output_health.h \
	client/tool/output_status.c \
	client/tool/output_storage.c client/tool/output_storage.h \
	client/tool/paths.c client/tool/paths.h \
	client/tool/progress.c client/tool/progress.h \
	client/tool/reporter.c client/tool/reporter.h \
	client/tool/table.c client/tool/table.h \
	client/tool/who.c client/tool/who.h \
	client/tool/token_input.c client/tool/token_input.h \
	client/tool/tool.c client/tool/tool.h \
	client/tool/tool_open.c \
	client/tool/trace_print.c client/tool/trace_print.h
