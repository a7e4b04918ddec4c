client_cluster_libcluster_a_SOURCES += \
	client/cluster/recovery/commands.c \
	client/cluster/recovery/rescue.c \
	client/cluster/recovery/resurrect.c \
	client/cluster/recovery/resurrect.h \
	client/cluster/recovery/resurrect_keys.c \
	client/cluster/recovery/resurrect_local.c
