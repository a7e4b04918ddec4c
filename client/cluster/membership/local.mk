client_cluster_libcluster_a_SOURCES += \
	client/cluster/membership/brokers.c \
	client/cluster/membership/brokers.h \
	client/cluster/membership/commands.c \
	client/cluster/membership/host_files.c \
	client/cluster/membership/host_files.h \
	client/cluster/membership/mark.c \
	client/cluster/membership/reconfigure.c \
	client/cluster/membership/reconfigure.h \
	client/cluster/membership/replace.c \
	client/cluster/workers.c
