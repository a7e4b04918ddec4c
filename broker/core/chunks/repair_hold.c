/* SPDX-License-Identifier: MPL-2.0 */
/* Pauses repair if many failure domains fail at once, which suggests a network fault
 * rather than lost disks. This file runs on the leader's storage thread. */
#include "broker/core/chunks/repair_private.h"

static void set_hold (core_t *core, uint64_t until)
{
    core->care->hold_until = until;
    core_ring (core, TIMER_CARE);
}

/* Returns whether more than one failure domain, and more than a third of them, have
 * failed since SINCE. */
static bool is_mass_failure (const core_t *core, uint64_t since, size_t *gone,
                             size_t *all)
{
    uint64_t first = core->care->deaths_after + 1;

    members_failed_domains (core, since > first ? since : first, gone, all);
    return *gone > 1 && *gone * 3 > *all;
}

void repair_resume (core_t *core, const event_t *event)
{
    (void)event;
    core->care->deaths_after = core->now;
    set_hold (core, 0);
}

void repair_check_hold (core_t *core)
{
    repair_t *self = core->care;
    uint64_t window = 2 * core->config.heartbeat_timeout_ns;
    size_t gone, all;

    if (self->hold_until > 0 && core->now >= self->hold_until)
        repair_resume (core, NULL);
    if (self->deaths) {
        if (is_mass_failure (core, core->now > window ? core->now - window : 0, &gone,
                             &all)) {
            if (self->hold_until == 0)
                core_log (core, LOG_WARN, "repair_held", "vanished=%zu domains=%zu",
                          gone, all);
            set_hold (core, core->now + core->config.repair_hold_ns);
        }
    } else if (self->hold_until > 0 && self->worker_changes &&
               !is_mass_failure (core, 0, &gone, &all)) {
        set_hold (core, 0);
    }
    self->deaths = self->worker_changes = false;
}
