/* SPDX-License-Identifier: MPL-2.0 */
/* Exchanges the state of the master keys through journal_word_t.master_key. Two of its
 * bits are the enum key_state of the keys in use. The other five confirm the
 * announced key, with a tag that is derived from the serial number. */
#include "broker/links/health/key_check.h"

#include <string.h>

#include "broker/links/health/state_check.h"

enum { WORD_HAS = 1, WORD_STATE = 3, WORD_TAG_SHIFT = 2, WORD_TAGS = 31 };

#define HANDOVER_INTERVAL (3 * SEC)

static unsigned next_tag (const keys_in_force_t *keys)
{
    return keys->serial % WORD_TAGS + 1;
}

static enum key_state own_state (const links_t *links, dfs_error_t *why)
{
    const keys_in_force_t *keys = &links->bounds.keys;
    master_keys_t *held = links->config.master_keys;

    if (!keys->master)
        return KEY_STATE_UNKNOWN;
    if (master_keys_get (held, keys->master, NULL, why) < 0 ||
        (keys->previous && master_keys_get (held, keys->previous, NULL, why) < 0))
        return KEY_STATE_MISSING;
    return master_keys_check_source (held, why) < 0 ? KEY_STATE_IN_MEMORY
                                                    : KEY_STATE_STORED;
}

static uint8_t own_word (const links_t *links)
{
    const keys_in_force_t *keys = &links->bounds.keys;
    dfs_error_t err;
    unsigned word = own_state (links, &err);

    if (master_keys_get (links->config.master_keys, keys->next, NULL, &err) == DFS_OK)
        word |= next_tag (keys) << WORD_TAG_SHIFT;
    return (uint8_t)word;
}

static void log_change (const links_t *links, uint8_t word)
{
    dfs_error_t err;
    const enum key_state state = own_state (links, &err);

    if ((word ^ links->key_word) & WORD_STATE && state >= KEY_STATE_MISSING)
        log_error (state == KEY_STATE_MISSING ? "master_key_missing"
                                              : "master_key_in_memory",
                   "err=\"%s\"", err.text);
}

/* Returns true if another broker can take over. */
static bool hand_over (links_t *links)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (!journal_can_succeed (m) || !(m->word.master_key & WORD_HAS))
            continue;
        if (links->now >= links->key_handover_at) {
            links->key_handover_at = links->now + HANDOVER_INTERVAL;
            log_warn ("master_key_handover", "to=%s", m->name);
            journal_transfer (links->journal, m->name, 0);
        }
        return true;
    }
    return false;
}

void key_check_update (links_t *links)
{
    master_keys_t *held = links->config.master_keys;

    if (!held || (!links->bounds.keys.master && !links->bounds.keys.next))
        return;
    master_keys_want (held, &links->bounds.keys);
    const uint8_t word = own_word (links);
    if (word != links->key_word) {
        log_change (links, word);
        links->key_word = word;
        state_check_publish (links);
    }
    master_keys_set_handover (held, (word & WORD_STATE) == KEY_STATE_MISSING &&
                                        links->role == JOURNAL_LEADER &&
                                        hand_over (links));
}

void key_check_fill_brokers (links_t *links, arena_t *arena, Dfs__MasterKeyReply *out)
{
    const cluster_t *cluster = links->config.cluster;
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < cluster->n_brokers; i++) {
        const char *name = cluster->brokers[i].name;
        Dfs__BrokerKeyStatus *row =
            message_add (arena, out, brokers, message_new (arena, broker_key_status));
        bool reachable = &cluster->brokers[i] == links->config.broker;
        unsigned word = reachable ? own_word (links) : 0;

        for (size_t k = 0; k < journal.n_members && !reachable; k++) {
            const journal_member_t *m = &journal.members[k];
            reachable = m->connected && strcmp (m->name, name) == 0;
            word = reachable ? m->word.master_key : 0;
        }
        row->name = arena_dup (arena, name, strlen (name) + 1);
        message_tell (row, reachable, reachable);
        message_tell (row, holds_master, (word & WORD_HAS) != 0);
        message_tell (row, only_in_memory, (word & WORD_STATE) == KEY_STATE_IN_MEMORY);
        message_tell (row, holds_next,
                      word >> WORD_TAG_SHIFT == next_tag (&links->bounds.keys));
    }
}

bool key_check_lacks_key (const journal_member_t *m)
{
    return (m->word.master_key & WORD_STATE) == KEY_STATE_MISSING;
}

enum key_state key_check_state (const links_t *links, const journal_member_t *m,
                                dfs_error_t *why)
{
    if (m->self)
        return own_state (links, why);
    fail (why, DFS_ENOKEY,
          "the master key is only in memory (see master_key_in_memory in its log)");
    return m->connected ? m->word.master_key & WORD_STATE : KEY_STATE_UNKNOWN;
}
