/* SPDX-License-Identifier: MPL-2.0 */
/* Validates Raft messages and configurations before the Raft library sees them. The
 * functions keep no state, so any thread may call them. */
#include <inttypes.h>
#include <string.h>

#include "broker/journal/log/record.h"
#include "broker/journal/raft/raft_guards.h"
#include "broker/journal/raft/raft_wire.h"

#define SERVERS_MAX 15

/* Guard G9. The packaged library is compiled without assertions, so its assumptions
 * about messages hold only if they are checked first. A peer is authenticated, but it
 * may still be faulty. */

int guard_configuration (const struct raft_buffer *buf, struct raft_configuration *out,
                         dfs_error_t *err)
{
    /* The encoding is a version (1 byte) and a server count (8 bytes), followed by an
     * ID (8 bytes), a NUL-terminated address and a role (1 byte) for each server. The
     * library's decoder trusts all these fields. */
    const uint8_t *p = buf->base;
    size_t left = buf->len, at = 9;
    if (left < at || p[0] != 1)
        return fail (err, DFS_EPROTO, "the Raft configuration has an unknown format");
    uint64_t n = 0;
    for (int i = 7; i >= 0; i--)
        n = n << 8 | p[1 + i];
    if (n == 0 || n > SERVERS_MAX)
        return fail (
            err, DFS_EPROTO,
            "the Raft configuration has an invalid number of brokers: %" PRIu64, n);
    uint64_t ids[SERVERS_MAX] = {0};
    for (uint64_t i = 0; i < n; i++) {
        size_t available = left > at + 8 ? left - at - 8 : 0;
        const uint8_t *address = p + at + 8;
        size_t len = available ? strnlen ((const char *)address, available) : 0;
        bool unique = len > 0;
        for (int k = 7; unique && k >= 0; k--)
            ids[i] = ids[i] << 8 | p[at + (size_t)k];
        for (uint64_t k = 0; unique && k < i; k++)
            unique = ids[k] != ids[i];
        if (!unique || ids[i] == 0 || len > WIRE_ADDRESS_MAX || available < len + 2 ||
            address[len + 1] > RAFT_SPARE)
            return fail (err, DFS_EPROTO,
                         "the Raft configuration contains an invalid broker");
        at += 8 + len + 2;
    }
    if (left - at >= 8)
        return fail (err, DFS_EPROTO, "the Raft configuration has trailing bytes");
    raft_configuration_init (out);
    if (raft_configuration_decode (buf, out) != 0) /* it frees OUT on failure */
        return fail (err, DFS_EPROTO, "cannot decode the Raft configuration");
    return DFS_OK;
}

static int invalid (const struct raft_message *m, const char *what, dfs_error_t *err)
{
    return fail (err, DFS_EPROTO,
                 "invalid Raft message of type %u from broker %llu: %s", m->type,
                 m->server_id, what);
}

static int check_entries (const struct raft_message *m, dfs_error_t *err)
{
    const struct raft_append_entries *a = &m->append_entries;
    raft_term term = a->prev_log_term;
    if (!a->term || a->term < a->prev_log_term)
        return invalid (m, "invalid term", err);
    if ((a->prev_log_index == 0) != (a->prev_log_term == 0))
        return invalid (m, "the index and term of the previous entry are inconsistent",
                        err);
    if (a->prev_log_index > UINT64_MAX / 2)
        return invalid (m, "invalid index", err);
    for (unsigned i = 0; i < a->n_entries; i++) {
        const struct raft_entry *e = &a->entries[i];
        if (e->term == 0 || e->term < term || e->term > a->term)
            return invalid (m, "the terms of the entries decrease or are too high",
                            err);
        term = e->term;
        if (e->type != RAFT_COMMAND && e->type != RAFT_BARRIER &&
            e->type != RAFT_CHANGE)
            return invalid (m, "unknown entry type", err);
        if (e->buf.len > RECORD_MAX_DATA)
            return invalid (m, "entry too large", err);
        struct raft_configuration conf;
        if (e->type == RAFT_CHANGE) {
            if (guard_configuration (&e->buf, &conf, err))
                return err ? err->code : DFS_EPROTO;
            raft_configuration_close (&conf);
        }
    }
    return DFS_OK;
}

int guard_message (const struct raft_message *m, const struct raft_buffer *conf,
                   dfs_error_t *err)
{
    const raft_index max_index = UINT64_MAX / 2;
    struct raft_configuration decoded;
    switch (m->type) {
    case RAFT_APPEND_ENTRIES:
        return check_entries (m, err);
    case RAFT_APPEND_ENTRIES_RESULT:
        if (!m->append_entries_result.term ||
            m->append_entries_result.last_log_index > max_index ||
            m->append_entries_result.rejected > max_index)
            return invalid (m, "invalid term or index", err);
        return DFS_OK;
    case RAFT_REQUEST_VOTE:
        if (!m->request_vote.term || m->request_vote.last_log_index > max_index ||
            m->request_vote.last_log_term > m->request_vote.term ||
            (m->request_vote.last_log_index == 0) !=
                (m->request_vote.last_log_term == 0))
            return invalid (m, "invalid term or index", err);
        return DFS_OK;
    case RAFT_REQUEST_VOTE_RESULT:
        return m->request_vote_result.term ? DFS_OK : invalid (m, "invalid term", err);
    case RAFT_INSTALL_SNAPSHOT: {
        const struct raft_install_snapshot *s = &m->install_snapshot;
        if (!s->term || !s->last_index || s->last_index > max_index || !s->last_term ||
            s->last_term > s->term || !s->conf_index || s->conf_index > s->last_index)
            return invalid (m, "invalid term or index", err);
        if (guard_configuration (conf, &decoded, err))
            return err ? err->code : DFS_EPROTO;
        raft_configuration_close (&decoded);
        return DFS_OK;
    }
    case RAFT_TIMEOUT_NOW:
        if (!m->timeout_now.term || m->timeout_now.last_log_index > max_index ||
            m->timeout_now.last_log_term > m->timeout_now.term)
            return invalid (m, "invalid term or index", err);
        return DFS_OK;
    default:
        return invalid (m, "unknown message type", err);
    }
}
