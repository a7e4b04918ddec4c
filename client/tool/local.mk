# The command-line framework and the output code that dfs-client, dfs-cluster and
# dfs-gateway share. It must not depend on any of these programs.
noinst_LIBRARIES += client/tool/libdfstool.a
client_tool_libdfstool_a_SOURCES = \
	client/tool/admin/access_keys.c client/tool/admin/access_keys.h \
	client/tool/admin/anonymous.c client/tool/admin/anonymous.h \
	client/tool/broker/report.c client/tool/broker/report.h \
	client/tool/admin/bucket_remove.c client/tool/admin/bucket_remove.h \
	client/tool/tls/certificate.c client/tool/tls/certificate.h \
	client/tool/admin/credentials.c client/tool/admin/credentials.h \
	client/tool/admin/buckets.c client/tool/admin/buckets.h \
	client/tool/command/abbreviations.c \
	client/tool/command/aliases.c \
	client/tool/command/command.h \
	client/tool/command/help.c \
	client/tool/command/lookup.c \
	client/tool/command/options.c \
	client/tool/command/suggest.c \
	client/tool/command/values.c \
	client/tool/document/codec.c client/tool/document/codec.h \
	client/tool/admin/folders.c client/tool/admin/folders.h \
	client/tool/look.c client/tool/look.h \
	client/tool/admin/node_versions.c client/tool/admin/node_versions.h \
	client/tool/admin/master_key.c client/tool/admin/master_key.h \
	client/tool/admin/master_key_file.c client/tool/admin/master_key_file.h \
	client/tool/admin/master_key_rotate.c \
	client/tool/option.h \
	client/tool/output.c client/tool/output.h \
	client/tool/output_health.c client/tool/output_health.h \
	client/tool/output_status.c \
	client/tool/output_storage.c client/tool/output_storage.h \
	client/tool/paths.c client/tool/paths.h \
	client/tool/progress.c client/tool/progress.h \
	client/tool/reporter.c client/tool/reporter.h \
	client/tool/table.c client/tool/table.h \
	client/tool/admin/who.c client/tool/admin/who.h \
	client/tool/token_input.c client/tool/token_input.h \
	client/tool/tool.c client/tool/tool.h \
	client/tool/tool_open.c \
	client/tool/trace_print.c client/tool/trace_print.h

settings_generated = msgs/settings.pb-c.c msgs/settings.pb-c.h
nodist_client_tool_libdfstool_a_SOURCES = $(settings_generated)
BUILT_SOURCES += $(settings_generated)
CLEANFILES += $(settings_generated)
EXTRA_DIST += msgs/settings.proto
