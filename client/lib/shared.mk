# SPDX-License-Identifier: MPL-2.0
# Builds and installs libdfs for other programs.
libdfs_soname = libdfs.so.0
libdfs_file = $(libdfs_soname).1.0
shared_libdfs = client/.libs/$(libdfs_soname)

$(shared_libdfs): client/libdfs-internal.a msgs/libmsgs.a common/libcommon.a client/lib/libdfs.map
	@$(MKDIR_P) $(@D) && ln -sf $(@F) $(@D)/libdfs.so && rm -f $@
	$(AM_V_CCLD)$(LINK) -shared -Wl,-soname,$(@F),-z,nodelete,--version-script=$(srcdir)/client/lib/libdfs.map \
		$(client_libdfs_internal_a_OBJECTS) $(msgs_libs) $(LIBS)
CLEANFILES += $(shared_libdfs) client/.libs/libdfs.so

.PHONY: install-libdfs uninstall-libdfs
all-local: $(shared_libdfs)
install-exec-local: install-libdfs
uninstall-local: uninstall-libdfs
install-libdfs: $(shared_libdfs)
	$(MKDIR_P) "$(DESTDIR)$(libdir)"
	$(INSTALL_PROGRAM_ENV) $(INSTALL_PROGRAM) $< "$(DESTDIR)$(libdir)/$(libdfs_file)"
	ln -sf $(libdfs_file) "$(DESTDIR)$(libdir)/$(libdfs_soname)"
	ln -sf $(libdfs_file) "$(DESTDIR)$(libdir)/libdfs.so"
# Releases before 0.5.0 also installed libdfs.la.
uninstall-libdfs:
	for file in $(libdfs_file) $(libdfs_soname) libdfs.so libdfs.la; do rm -f "$(DESTDIR)$(libdir)/$$file"; done

if STATIC_LIBDFS
lib_LIBRARIES = client/libdfs.a
client_libdfs_a_SOURCES =
client_libdfs_a_LIBADD = $(client_libdfs_internal_a_OBJECTS) $(msgs_libmsgs_a_OBJECTS) $(common_libcommon_a_OBJECTS)
endif
