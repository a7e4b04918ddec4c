# dfs-mount is built only if libfuse3 is available.
if FUSE
bin_PROGRAMS += client/dfs-mount
client_dfs_mount_SOURCES = common/daemon/getpid.c \
	client/mount/state/dir_attr_cache.c client/mount/state/dir_attr_cache.h \
	client/mount/state/incomplete_files.c client/mount/state/incomplete_files.h \
	client/mount/state/lock_owners.c client/mount/state/lock_owners.h \
	client/mount/state/open_files_locks.c client/mount/state/open_files_private.h \
	client/mount/state/name_cache.c client/mount/state/name_cache.h \
	client/mount/state/node_table.c client/mount/state/node_table.h \
	client/mount/state/node_attr.c client/mount/state/node_table_private.h \
	client/mount/state/offset_names.c client/mount/state/offset_names.h \
	client/mount/state/open_files.c client/mount/state/open_files.h \
	client/mount/state/readdir_index.c client/mount/state/readdir_index.h \
	client/mount/state/handles.c client/mount/state/handles.h \
	client/mount/state/shared.c client/mount/state/shared.h \
	client/mount/state/node_records.c \
	client/mount/state/walk_retry.c client/mount/state/walk_retry.h \
	client/mount/background/async_tasks.c client/mount/background/async_tasks.h \
	client/mount/background/extent_merge.c client/mount/background/extent_merge.h \
	client/mount/request/lock_recovery.c client/mount/request/lock_recovery.h \
	client/mount/request/cache_expiry.c client/mount/request/cache_expiry.h \
	client/mount/background/periodic_task.c client/mount/background/periodic_task.h \
	client/mount/background/shutdown.c client/mount/background/shutdown.h \
	client/mount/background/statfs_cache.c client/mount/background/statfs_cache.h \
	client/mount/background/writeback.c client/mount/background/writeback.h \
	client/mount/request/caller.c client/mount/request/caller.h \
	client/mount/request/listings.c client/mount/request/listings.h \
	client/mount/request/node_xattrs.c client/mount/request/node_xattrs.h \
	client/mount/request/entry.c client/mount/request/entry.h \
	client/mount/request/hidden_ids.c client/mount/request/hidden_ids.h \
	client/mount/request/history_access.c client/mount/request/history_access.h \
	client/mount/request/history_reader.c client/mount/request/history_reader.h \
	client/mount/request/invalidate.c client/mount/request/invalidate.h \
	client/mount/request/quota.c client/mount/request/quota.h \
	client/mount/request/request.c client/mount/request/request.h \
	client/mount/request/content.c client/mount/request/content.h \
	client/mount/request/setid.c client/mount/request/setid.h \
	client/mount/request/statx.c client/mount/request/statx.h \
	client/mount/request/tree_move.c client/mount/request/tree_move.h \
	client/mount/request/vaults.c client/mount/request/vaults.h \
	client/mount/request/verdicts.c client/mount/request/verdicts.h \
	client/mount/request/watchdog.c client/mount/request/watchdog.h \
	client/mount/handlers/attr.c client/mount/handlers/attr.h \
	client/mount/handlers/export.c \
	client/mount/handlers/read.c client/mount/handlers/read.h \
	client/mount/handlers/file_io.c client/mount/handlers/file_io.h \
	client/mount/handlers/handlers.h \
	client/mount/handlers/history.c \
	client/mount/handlers/history_private.h \
	client/mount/handlers/history_readonly.c \
	client/mount/handlers/lock_waiters.c client/mount/handlers/lock_waiters.h \
	client/mount/handlers/locks.c client/mount/handlers/locks.h \
	client/mount/handlers/lookup.c \
	client/mount/handlers/namespace.c \
	client/mount/handlers/open.c \
	client/mount/handlers/readdir.c \
	client/mount/handlers/readdir_cursor.c client/mount/handlers/readdir_cursor.h \
	client/mount/handlers/stats.c client/mount/handlers/stats.h \
	client/mount/handlers/xattr.c \
	client/mount/system/file_server.c client/mount/system/file_server.h \
	client/mount/system/fstab.c client/mount/system/fstab.h \
	client/mount/system/install.c client/mount/system/install.h \
	client/mount/system/mount_point.c client/mount/system/mount_point.h \
	client/mount/system/process_end.c client/mount/system/process_end.h \
	client/mount/system/service_manager.c client/mount/system/service_manager.h \
	client/mount/change_feed.c client/mount/change_feed.h \
	client/mount/system/upgrade_command.c client/mount/system/upgrade_command.h \
	client/mount/request_gate.c client/mount/request_gate.h \
	client/mount/upgrade.c client/mount/upgrade.h \
	client/mount/upgrade_state.c client/mount/upgrade_state.h \
	client/mount/connector.c client/mount/connector.h \
	client/mount/early_requests.c client/mount/early_requests.h \
	client/mount/capabilities.c client/mount/capabilities.h \
	client/mount/device.c client/mount/device.h \
	client/mount/main.c \
	client/mount/mount.h \
	client/mount/options.c client/mount/options.h \
	client/mount/recovery.c client/mount/recovery.h \
	client/mount/supervisor.c client/mount/supervisor.h \
	client/mount/readahead.c client/mount/readahead.h
client_dfs_mount_CPPFLAGS = $(AM_CPPFLAGS) $(FUSE_CFLAGS)
client_dfs_mount_LDADD = client/tool/libdfstool.a $(libdfs_libs) $(FUSE_LIBS)
dist_man_MANS += doc/man/dfs-mount.8

# mount(8) finds the helper mount.dfs if sbindir is /sbin. To remount a file system that is not
# in fstab, it uses the type that the kernel reports, fuse.dfs.
install-exec-hook:
	$(MKDIR_P) "$(DESTDIR)$(sbindir)"
	ln -sfr "$(DESTDIR)$(bindir)/dfs-mount" "$(DESTDIR)$(sbindir)/mount.dfs"
	ln -sf mount.dfs "$(DESTDIR)$(sbindir)/mount.fuse.dfs"
endif

.PHONY: uninstall-mount-helper
uninstall-local: uninstall-mount-helper
uninstall-mount-helper:
	rm -f "$(DESTDIR)$(sbindir)/mount.dfs" "$(DESTDIR)$(sbindir)/mount.fuse.dfs"
