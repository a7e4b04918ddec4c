# SPDX-License-Identifier: MPL-2.0
# The dependencies of object files, and the precompiled headers of a quick build.
# doc/design/build.md gives the reasons.
all_objects = $(sort $(foreach name,$(filter %_OBJECTS,$(.VARIABLES)),$($(name))))

# configure rewrites compiler-flags when the flags change.
DISTCLEANFILES = compiler-flags
# Automake generates BUILT_SOURCES first only for `make all`, not for a single program.
$(all_objects): compiler-flags | $(BUILT_SOURCES) config.h
$(all_objects): private DEFS += -MMD -MP $(precompiled_header:%=-include %)
-include $(wildcard $(all_objects:.o=.d))

if QUICK_BUILD
# The generated headers take longer to parse than most files take to compile. The larger
# precompiled header is slower to load, so only the folders that need it get it.
message_users = broker/links/% broker/namespace/% broker/state/% client/cli/% client/lib/% client/link/% \
	worker/links/% t/sim/namespace/% t/unit/broker/% t/unit/client/% t/unit/worker/flow/%
system_headers = assert errno fcntl inttypes limits pthread stdarg stdbool stdio stdlib string sys/stat time unistd

$(filter-out $(message_users),$(all_objects)): precompiled/system.h.gch
$(filter $(message_users),$(all_objects)): precompiled/messages.h.gch
# gcc can crash if a header was precompiled with other flags, as after `make CFLAGS=-O2`.
configured_cflags = @CFLAGS@
precompiled_header = $(if $(filter-out $(configured_cflags),$(CFLAGS)),,$(basename $(filter %.gch,$^)))
precompiled/messages.h.gch: $(filter %.h,$(msgs_generated))
precompiled/%.h.gch: override CFLAGS = $(configured_cflags)
# Without -MD, ccache would not notice a changed macro.
precompiled/%.h.gch: compiler-flags
	@$(MKDIR_P) $(@D) && printf '#include <%s>\n' $(system_headers:=.h) $(filter %.h,$^) >$(@:.gch=)
	$(AM_V_CC)$(COMPILE) -MD -x c-header -c -o $@ $(@:.gch=)

# Every stored byte passes through these loops.
common/hash/%.o common/rng.o: private CFLAGS += -O2
endif

.PHONY: clean-dependencies
clean-local: clean-dependencies
clean-dependencies:
	rm -rf precompiled $(addsuffix *.d,$(sort $(dir $(all_objects))))
