# Units for hosts that systemd runs: dfs-broker@NAME, dfs-worker@NAME, dfs-gateway@NAME,
# dfs-link@NAME.
systemdunitdir = $(prefix)/lib/systemd/system
systemdunit_DATA = etc/systemd/dfs-address@.service etc/systemd/dfs-backup@.service \
	etc/systemd/dfs-broker@.service etc/systemd/dfs-gateway@.service \
	etc/systemd/dfs-link@.service etc/systemd/dfs-shutdown.service etc/systemd/dfs-worker@.service
sysusersdir = $(prefix)/lib/sysusers.d
EXTRA_DIST += etc/systemd/dfs-broker@.service.in etc/systemd/dfs-gateway@.service.in etc/systemd/dfs-link@.service.in etc/systemd/dfs-worker@.service.in \
	etc/systemd/dfs-address@.service.in etc/systemd/dfs-backup@.service.in etc/systemd/dfs-shutdown.service.in etc/systemd/sysusers.conf
systemdunit_DATA += etc/systemd/dfs-file-server.service etc/systemd/dfs-remount@.service
EXTRA_DIST += etc/systemd/dfs-file-server.service.in etc/systemd/dfs-remount@.service.in
systemdunit_DATA += etc/systemd/dfs-directory.service
EXTRA_DIST += etc/systemd/dfs-directory.service.in
CLEANFILES += $(systemdunit_DATA)

etc/systemd/%.service: $(srcdir)/etc/systemd/%.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) etc/systemd && \
	sed -e 's|@pkgdatadir[@]|$(pkgdatadir)|g' -e 's|@bindir[@]|$(bindir)|g' -e 's|@sysconfdir[@]|$(sysconfdir)|g' $< >$@.tmp && mv $@.tmp $@

install-data-hook:
	$(MKDIR_P) '$(DESTDIR)$(sysusersdir)'
	$(INSTALL_DATA) $(srcdir)/etc/systemd/sysusers.conf '$(DESTDIR)$(sysusersdir)/dfs.conf'
uninstall-hook:
	rm -f '$(DESTDIR)$(sysusersdir)/dfs.conf'
