client_cluster_libcluster_a_SOURCES += \
	client/cluster/exchange/exchange.c \
	client/cluster/exchange/exchange.h \
	client/cluster/exchange/handlers.c
