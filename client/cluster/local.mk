noinst_LIBRARIES += client/cluster/libcluster.a
client_cluster_libcluster_a_SOURCES = \
	client/cluster/config_edit.c client/cluster/config_edit.h \
	client/cluster/control.c \
	client/cluster/deploy.c client/cluster/deploy.h client/cluster/export.c \
	client/cluster/hosts.c client/cluster/hosts.h \
	client/cluster/init.c \
	client/cluster/lifecycle.h \
	client/cluster/logs.c \
	client/cluster/node.c client/cluster/node.h \
	client/cluster/process.c client/cluster/process.h \
	client/cluster/program.c client/cluster/program.h \
	client/cluster/remote.c client/cluster/remote.h \
	client/cluster/revived_keys.c client/cluster/revived_keys.h \
	client/cluster/rolling.c \
	client/cluster/seed.c client/cluster/seed.h \
	client/cluster/serve.c \
	client/cluster/serving.c \
	client/cluster/start.c \
	client/cluster/status.c \
	client/cluster/stop.c \
	client/cluster/upgrade.c \
	client/cluster/verbs.c client/cluster/verbs.h
client/cluster/host_sh.h: client/cluster/host.sh client/cluster/host.awk
	$(AM_V_GEN)$(MKDIR_P) client/cluster && LC_ALL=C $(AWK) -f $(srcdir)/client/cluster/host.awk \
		$(srcdir)/client/cluster/host.sh >$@.tmp && mv $@.tmp $@
BUILT_SOURCES += client/cluster/host_sh.h
CLEANFILES += client/cluster/host_sh.h
EXTRA_DIST += client/cluster/host.sh client/cluster/host.awk
include client/cluster/exchange/local.mk
include client/cluster/membership/local.mk
include client/cluster/recovery/local.mk
include client/cluster/shutdown/local.mk
include client/cluster/service/local.mk

bin_PROGRAMS += client/dfs-cluster
client_dfs_cluster_SOURCES = client/cluster/main.c
client_dfs_cluster_LDADD = client/cluster/libcluster.a client/tool/libdfstool.a \
	$(libdfs_libs) $(JANSSON_LIBS) $(GNUTLS_LIBS) -lm

UNIT_TESTS += t/unit/client/cluster/cli_cluster
t_unit_client_cluster_cli_cluster_SOURCES = t/unit/client/cluster/cli_cluster.c $(cli_run) $(cli_status)
t_unit_client_cluster_cli_cluster_LDFLAGS = $(cli_status_flags)
t_unit_client_cluster_cli_cluster_LDADD = $(client_dfs_cluster_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cluster/quoting
t_unit_client_cluster_quoting_SOURCES = t/unit/client/cluster/quoting.c
t_unit_client_cluster_quoting_LDADD = $(client_dfs_cluster_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cluster/cluster_options
t_unit_client_cluster_cluster_options_SOURCES = t/unit/client/options.c
t_unit_client_cluster_cluster_options_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=cluster_info
t_unit_client_cluster_cluster_options_LDADD = $(client_dfs_cluster_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cluster/cluster_abbreviations
t_unit_client_cluster_cluster_abbreviations_SOURCES = t/unit/client/abbreviations.c
t_unit_client_cluster_cluster_abbreviations_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=cluster_info
t_unit_client_cluster_cluster_abbreviations_LDADD = $(client_dfs_cluster_LDADD) $(CMOCKA_LIBS)
