client_cluster_libcluster_a_SOURCES += \
	client/cluster/recovery/commands.c \
	client/cluster/recovery/commands.h \
	client/cluster/recovery/fetch.c \
	client/cluster/recovery/query.c \
	client/cluster/recovery/query.h \
	client/cluster/recovery/recover.c \
	client/cluster/recovery/recover.h \
	client/cluster/recovery/recover_keys.c \
	client/cluster/recovery/recover_local.c \
	client/cluster/recovery/rescue.c \
	client/cluster/recovery/rotate_hmac.c \
	client/cluster/recovery/sources.c \
	client/cluster/recovery/sources.h
