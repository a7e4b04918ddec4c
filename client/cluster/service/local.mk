client_cluster_libcluster_a_SOURCES += \
	client/cluster/service/address.c \
	client/cluster/service/address.h \
	client/cluster/service/apply.c \
	client/cluster/service/apply.h \
	client/cluster/service/tls_files.c client/cluster/service/tls_files.h \
	client/cluster/service/commands.c \
	client/cluster/service/commands.h \
	client/cluster/service/difference.c \
	client/cluster/service/gateway.c \
	client/cluster/service/host_check.c \
	client/cluster/service/host_mode.c \
	client/cluster/service/host_mode.h \
	client/cluster/service/layout.c \
	client/cluster/service/layout.h \
	client/cluster/service/move.c \
	client/cluster/service/preflight.c \
	client/cluster/service/preflight.h \
	client/cluster/service/survey.c \
	client/cluster/service/survey.h \
	client/cluster/service/unit.c \
	client/cluster/service/unit.h
