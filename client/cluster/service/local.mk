client_cluster_libcluster_a_SOURCES += \
	client/cluster/service/host_mode.c \
	client/cluster/service/host_mode.h \
	client/cluster/service/layout.c \
	client/cluster/service/layout.h \
	client/cluster/service/unit.c \
	client/cluster/service/unit.h
