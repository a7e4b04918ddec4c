include worker/store/local.mk
include worker/bucket/local.mk
include worker/daemon.mk
