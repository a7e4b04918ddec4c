include client/lib/local.mk
include client/tool/local.mk
include client/cli/local.mk
include client/link/local.mk
include client/cluster/local.mk
include client/gateway/local.mk
include client/python/local.mk
include client/mount/local.mk
