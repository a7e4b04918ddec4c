/* SPDX-License-Identifier: MPL-2.0 */
/* Exchanges the state of the master keys through journal_word_t.master_key. Two of its
 * bits say that a broker has or lacks the keys in use. The other five confirm the
 * announced key, with a tag that is derived from the serial number. */
#include "broker/links/health/key_check.h"

#include <string.h>

#include "broker/links/health/state_check.h"

enum { WORD_HAS = 1, WORD_LACKS = 2, WORD_TAG_SHIFT = 2, WORD_TAGS = 31 };

#define HANDOVER_INTERVAL (3 * SEC)

static unsigned next_tag (const keys_in_force_t *keys)
{
    return keys->serial % WORD_TAGS + 1;
}

static int check_keys_in_use (const links_t *links, dfs_error_t *err)
{
    const keys_in_force_t *keys = &links->bounds.keys;
    int rc = master_keys_get (links->config.master_keys, keys->master, NULL, err);

    return rc < 0 || !keys->previous
               ? rc
               : master_keys_get (links->config.master_keys, keys->previous, NULL, err);
}

static uint8_t own_word (const links_t *links)
{
    const keys_in_force_t *keys = &links->bounds.keys;
    unsigned word = 0;
    dfs_error_t err;

    if (keys->master)
        word = check_keys_in_use (links, &err) == DFS_OK ? WORD_HAS : WORD_LACKS;
    if (master_keys_get (links->config.master_keys, keys->next, NULL, &err) == DFS_OK)
        word |= next_tag (keys) << WORD_TAG_SHIFT;
    return (uint8_t)word;
}

static void log_change (const links_t *links, uint8_t word)
{
    dfs_error_t err;

    if (word & ~links->key_word & WORD_LACKS && check_keys_in_use (links, &err) < 0)
        log_error ("master_key_missing", "err=\"%s\"", err.text);
}

/* Returns true if another broker can take over. */
static bool hand_over (links_t *links)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (m->self || m->part != JOURNAL_VOTER || !m->connected || m->word.unfit ||
            m->trouble != JOURNAL_WELL || !(m->word.master_key & WORD_HAS))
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
    master_keys_set_handover (
        held, word & WORD_LACKS && links->role == JOURNAL_LEADER && hand_over (links));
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
        message_tell (row, holds_next,
                      word >> WORD_TAG_SHIFT == next_tag (&links->bounds.keys));
    }
}

char *key_check_broker_note (const links_t *links, const journal_member_t *m)
{
    dfs_error_t err;

    if (!m->self && m->connected && m->word.master_key & WORD_LACKS)
        return links_printf (links,
                             "broker %s lacks the master key, so it cannot serve "
                             "encrypted directories (its log says why; 'dfs-cluster "
                             "deploy' copies a key file)",
                             m->name);
    if (m->self && links->bounds.keys.master && check_keys_in_use (links, &err) < 0)
        return links_printf (links, "broker %s cannot serve encrypted directories: %s",
                             links->config.broker->name, err.text);
    return NULL;
}
