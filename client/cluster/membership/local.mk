client_cluster_libcluster_a_SOURCES += \
	client/cluster/membership/brokers.c \
	client/cluster/membership/brokers.h \
	client/cluster/membership/change.c \
	client/cluster/membership/change.h \
	client/cluster/membership/commands.c \
	client/cluster/membership/disk_remove.c \
	client/cluster/membership/disks.h \
	client/cluster/membership/draft.c \
	client/cluster/membership/draft_disks.c \
	client/cluster/membership/draft.h \
	client/cluster/membership/host.c \
	client/cluster/membership/host_files.c \
	client/cluster/membership/host_files.h \
	client/cluster/membership/mark.c \
	client/cluster/membership/node_commands.c \
	client/cluster/membership/reconfigure.c \
	client/cluster/membership/reconfigure.h \
	client/cluster/membership/removal.c \
	client/cluster/membership/renewal.c \
	client/cluster/membership/replace.c
