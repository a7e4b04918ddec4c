client_cluster_libcluster_a_SOURCES += \
	client/cluster/shutdown/destroy.c \
	client/cluster/shutdown/destroy.h \
	client/cluster/shutdown/destroy_host.c \
	client/cluster/shutdown/mounts.c \
	client/cluster/shutdown/mounts.h \
	client/cluster/shutdown/shutdown.c \
	client/cluster/shutdown/shutdown.h
