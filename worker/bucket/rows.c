/* SPDX-License-Identifier: MPL-2.0 */
/* Changes the states of objects, on any thread. Each function is one update of the
 * index. An object enters quarantine only through a drop, when a verified object of the
 * same chunk replaces it, or when it is wrong right after its upload. */
#include <inttypes.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/control.pb-c.h"
#include "worker/bucket/bucket_private.h"

enum {
    STORED = DFS__LOCATION_KIND__LOCATION_STORED,
    GONE = DFS__LOCATION_KIND__LOCATION_GONE,
    DAMAGED = DFS__LOCATION_KIND__LOCATION_DAMAGED,
    RENEWED = DFS__LOCATION_KIND__LOCATION_RENEWED,
};

uint16_t bucket_today (const bucket_t *self)
{
    return self->config.today ? self->config.today ()
                              : (uint16_t)(clock_wall () / (86400 * SEC));
}

void bucket_fill_info (const row_t *row, store_info_t *info)
{
    *info = (store_info_t){.key = row->object.key,
                           .true_len = row->object.true_len,
                           .stored_len = row->object.stored_len,
                           .birth = row->object.birth,
                           .verified_at = row->verified_at,
                           .encoding = row->object.encoding,
                           .seq = row->seq,
                           .read_day = row->history.bits ? row->history.day : 0,
                           .read_days = row->history.bits};
}

int bucket_next_live (bucket_t *self, const copykey_t *after, row_t *row,
                      dfs_error_t *err)
{
    int rc = ledger_next (self->ledger,
                          after ? &(object_t){.key = *after, .id = UINT64_MAX} : NULL,
                          row, err);

    while (rc == 1 && row->state != ROW_LIVE)
        rc = ledger_next (self->ledger, &row->object, row, err);
    return rc;
}

/* --- within an update --- */

/* Reads the row of KEY in STATE that has the highest birth. */
static bool find_row (bucket_t *self, const copykey_t *key, enum row_state state,
                      row_t *found)
{
    found->state = 0;
    for (row_t row = {0}; ledger_each (self->ledger, key, &row);)
        if (row.state == state &&
            (!found->state || row.object.birth > found->object.birth))
            *found = row;
    return found->state != 0;
}

static void set_state (bucket_t *self, row_t row, enum row_state state)
{
    row.state = (uint8_t)state;
    row.since = clock_wall ();
    ledger_put (self->ledger, &row);
}

/* OLD is the row that was live until now, or NULL. */
static void make_live (bucket_t *self, row_t row, const row_t *old, uint64_t upload)
{
    bool renews = old && old->object.encoding == row.object.encoding &&
                  old->object.stored_len == row.object.stored_len;

    if (old)
        row.history = old->history;
    row.seq =
        ledger_report (self->ledger, renews ? RENEWED : STORED, &row.object, upload);
    set_state (self, row, ROW_LIVE);
}

/* Retires the standby objects of KEY that were born before LIMIT. */
static void retire_standby (bucket_t *self, const copykey_t *key, uint64_t limit)
{
    for (row_t row = {0}; ledger_each (self->ledger, key, &row);)
        if (row.state == ROW_STANDBY && row.object.birth < limit)
            set_state (self, row, ROW_RETIRED);
}

/* --- updates --- */

int bucket_record_upload (bucket_t *self, const object_t *object, uint64_t upload,
                          dfs_error_t *err)
{
    const ledger_summary_t *summary = ledger_begin (self->ledger);
    row_t old, row = {.object = *object,
                      .listing = summary->listing,
                      .verified_at = clock_wall ()};
    /* A listing may have found the object first, and scrub may have made it live. */
    bool had = find_row (self, &object->key, ROW_LIVE, &old);
    bool surplus = had && old.object.birth >= object->birth;

    if (!surplus) {
        if (had)
            set_state (self, old, ROW_RETIRED);
        retire_standby (self, &object->key, UINT64_MAX);
        make_live (self, row, had ? &old : NULL, upload);
    } else if (old.object.id != object->id)
        set_state (self, row, old.verified_at ? ROW_RETIRED : ROW_STANDBY);
    int rc = ledger_commit (self->ledger, err);
    return rc == DFS_OK && surplus ? DFS_EEXIST : rc;
}

void bucket_record_rejected (bucket_t *self, const object_t *object,
                             enum row_state state)
{
    row_t row;

    ledger_begin (self->ledger);
    if (!ledger_get (self->ledger, object, &row)) /* else a listing has found it */
        set_state (self, (row_t){.object = *object}, state);
    ledger_commit (self->ledger, NULL); /* without a row, the next listing finds it */
}

int bucket_record_verified (bucket_t *self, const object_t *object, dfs_error_t *err)
{
    char name[S3_NAME_MAX];
    row_t row, live;
    bool adopted = false;

    ledger_begin (self->ledger);
    if (ledger_get (self->ledger, object, &row)) {
        row.verified_at = clock_wall ();
        adopted =
            row.state == ROW_STANDBY && !find_row (self, &object->key, ROW_LIVE, &live);
        if (adopted) {
            make_live (self, row, NULL, 0);
            retire_standby (self, &object->key, UINT64_MAX);
        } else
            ledger_put (self->ledger, &row);
    }
    int rc = ledger_commit (self->ledger, err);
    if (rc == DFS_OK && adopted)
        log_info ("object_adopted", "object=%s", object_name (object, name));
    return rc;
}

void bucket_record_damage (bucket_t *self, const object_t *object,
                           const dfs_error_t *why)
{
    char chunk[COPYKEY_TEXT], name[S3_NAME_MAX], text[600];
    dfs_error_t err;
    row_t row;

    ledger_begin (self->ledger);
    bool was_live = ledger_get (self->ledger, object, &row) && row.state == ROW_LIVE;
    if (was_live) {
        ledger_report (self->ledger, DAMAGED, object, 0);
        set_state (self, row, ROW_STANDBY);
    }
    int rc = ledger_commit (self->ledger, &err);
    if (rc < 0)
        bucket_note (self, ACCESS_WRITE, rc, &err);
    if (was_live)
        log_error ("object_damaged", "chunk=%s object=%s text=%s",
                   copykey_text (&object->key, chunk), object_name (object, name),
                   log_quote (text, sizeof text, why->text));
}

static void enter_object (bucket_t *self, const ledger_summary_t *summary,
                          const object_t *object, bool has_right_size)
{
    row_t row, live;

    if (ledger_get (self->ledger, object, &row)) {
        if (has_right_size) {
            row.listing = summary->listing;
            ledger_put (self->ledger, &row);
        }
        return;
    }
    row = (row_t){.object = *object, .listing = summary->listing};
    bool had = find_row (self, &object->key, ROW_LIVE, &live);
    if ((summary->complete && summary->listed_day != LEDGER_OUTDATED) ||
        !has_right_size || (had && live.object.birth >= object->birth)) {
        set_state (self, row, ROW_STANDBY);
        return;
    }
    if (had)
        set_state (self, live, ROW_STANDBY);
    make_live (self, row, had ? &live : NULL, 0);
}

int bucket_record_page (bucket_t *self, const s3_page_t *page, dfs_error_t *err)
{
    ledger_summary_t *summary = ledger_begin (self->ledger);
    size_t foreign = 0;

    for (size_t i = 0; i < page->n; i++) {
        object_t object;

        if (object_parse (&object, page->objects[i].name))
            enter_object (self, summary, &object,
                          page->objects[i].size == object_size (&object));
        else
            foreign += strcmp (page->objects[i].name, BUCKET_LABEL) != 0 &&
                       strcmp (page->objects[i].name, BUCKET_OWNER) != 0;
    }
    int rc = ledger_commit (self->ledger, err);
    if (foreign > 0)
        log_warn ("objects_ignored",
                  "n=%zu text=\"their names are not those of chunks\"", foreign);
    return rc;
}

int bucket_drop (store_t *store, const copykey_t *key, uint64_t birth_limit,
                 dfs_error_t *err)
{
    bucket_t *self = bucket_of (store);
    row_t row;

    ledger_begin (self->ledger);
    bool live = find_row (self, key, ROW_LIVE, &row);
    bool younger = live && row.object.birth >= birth_limit;
    if (live && !younger) {
        ledger_report (self->ledger, GONE, &row.object, 0);
        set_state (self, row, ROW_DROPPED);
    }
    if (!younger)
        retire_standby (self, key, birth_limit);
    int rc = ledger_commit (self->ledger, err);
    if (rc == DFS_OK && younger)
        return fail (err, DFS_ECONFLICT,
                     "the replica is newer than the order to delete it");
    return rc < 0 || live ? rc : fail (err, DFS_ENOENT, "no such chunk");
}

int bucket_restore (store_t *store, const copykey_t *key, dfs_error_t *err)
{
    bucket_t *self = bucket_of (store);
    row_t row;

    ledger_begin (self->ledger);
    bool found = !find_row (self, key, ROW_LIVE, &row) &&
                 find_row (self, key, ROW_DROPPED, &row);
    if (found)
        make_live (self, row, NULL, 0);
    int rc = ledger_commit (self->ledger, err);
    return rc < 0 || found ? rc : fail (err, DFS_ENOENT, "no such chunk in quarantine");
}
