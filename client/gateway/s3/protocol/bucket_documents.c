/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the documents for versioning and object lock. lifecycle_document.c reads the
 * rules. */
#include "client/gateway/s3/protocol/bucket_documents.h"

#include <string.h>

#include "client/gateway/s3/protocol/iso_time.h"
#include "client/gateway/s3/protocol/schema.h"
#include "common/error.h"
#include "common/units.h"

#define GOVERNANCE "GOVERNANCE"
#define COMPLIANCE "COMPLIANCE"
#define YEARS_MAX  100 /* of a default retention, as in Amazon S3 */
#define DEFAULT    "Rule/DefaultRetention"
#define ALL_KEYS   "versioning applies to all keys of a bucket"

enum { OTHER, STATUS, MFA_DELETE, ENABLED, RETENTION, MODE, DAYS, YEARS, UNTIL };

const char *documents_mode_name (enum dfs_retention_mode mode)
{
    return mode == DFS_RETENTION_COMPLIANCE ? COMPLIANCE : GOVERNANCE;
}

enum dfs_retention_mode documents_mode (const char *name)
{
    return strcmp (name, GOVERNANCE) == 0   ? DFS_RETENTION_GOVERNANCE
           : strcmp (name, COMPLIANCE) == 0 ? DFS_RETENTION_COMPLIANCE
                                            : DFS_RETENTION_NONE;
}

bool documents_retain_until (const char *text, uint64_t *ns)
{
    if (!iso_time_parse (text, ns))
        return false;
    *ns -= *ns % MS;
    return true;
}

static bool read_mode (schema_reader_t *reader, const char *text,
                       enum dfs_retention_mode *mode)
{
    bool governance;

    *mode = documents_mode (text);
    return schema_choice (reader, text, GOVERNANCE, COMPLIANCE, &governance);
}

static bool on_versioning (schema_reader_t *reader, int id, const char *text)
{
    dfs_bucket_t *out = reader->arg;
    bool enabled;

    if (!schema_choice (reader, text, "Enabled",
                        id == STATUS ? "Suspended" : "Disabled", &enabled))
        return false;
    if (id == STATUS)
        out->versioning = enabled ? DFS_VERSIONING_ENABLED : DFS_VERSIONING_SUSPENDED;
    return id == STATUS || !enabled ||
           schema_refuse (reader, &FAILURE_NOT_IMPLEMENTED,
                          "is not implemented: use object lock to protect versions");
}

const failure_t *documents_read_versioning (const char *text, size_t len,
                                            dfs_bucket_t *out, dfs_error_t *err)
{
    static const schema_element_t elements[] = {
        {"Status", .id = STATUS},
        {"MfaDelete", .id = MFA_DELETE},
        {"ExcludedPrefixes", .refusal = ALL_KEYS},
        {"ExcludeFolders", .refusal = ALL_KEYS},
        {0}};
    schema_reader_t reader = {"VersioningConfiguration", .elements = elements,
                              .each = on_versioning, .arg = out, .err = err};

    return schema_parse (&reader, text, len);
}

static bool on_object_lock (schema_reader_t *reader, int id, const char *text)
{
    dfs_bucket_t *out = reader->arg;
    uint64_t number;

    switch (id) {
    case ENABLED:
        out->object_lock = strcmp (text, "Enabled") == 0;
        return out->object_lock ||
               schema_refuse (reader, &FAILURE_MALFORMED_XML,
                              "must be Enabled, and not '%.40s'", text);
    case MODE:
        return read_mode (reader, text, &out->default_mode);
    case DAYS:
    case YEARS:
        if (!schema_number (reader, text, 1, id == DAYS ? 365 * YEARS_MAX : YEARS_MAX,
                            &FAILURE_RETENTION_PERIOD, &number))
            return false;
        *(id == DAYS ? &out->default_days : &out->default_years) = (uint32_t)number;
        return true;
    case RETENTION:
        return !out->default_days != !out->default_years ||
               schema_refuse (reader, &FAILURE_MALFORMED_XML,
                              "needs either Days or Years");
    default:
        return true;
    }
}

const failure_t *documents_read_object_lock (const char *text, size_t len,
                                             dfs_bucket_t *out, dfs_error_t *err)
{
    static const schema_element_t elements[] = {
        {"ObjectLockEnabled", ENABLED, .flags = SCHEMA_REQUIRED},
        {"Rule", OTHER, .flags = SCHEMA_GROUP},
        {DEFAULT, RETENTION, .flags = SCHEMA_GROUP | SCHEMA_REQUIRED},
        {DEFAULT "/Mode", MODE, .flags = SCHEMA_REQUIRED},
        {DEFAULT "/Days", .id = DAYS},
        {DEFAULT "/Years", .id = YEARS},
        {0}};
    schema_reader_t reader = {"ObjectLockConfiguration", .elements = elements,
                              .each = on_object_lock, .arg = out, .err = err};

    return schema_parse (&reader, text, len);
}

static bool on_lock (schema_reader_t *reader, int id, const char *text)
{
    dfs_object_lock_t *out = reader->arg;

    if (id == STATUS)
        return schema_choice (reader, text, "ON", "OFF", &out->legal_hold);
    if (id == MODE)
        return read_mode (reader, text, &out->mode);
    return documents_retain_until (text, &out->until_ns) ||
           schema_refuse (reader, &FAILURE_MALFORMED_XML,
                          "must be " ISO_TIME_FORM ", and not '%.40s'", text);
}

const failure_t *documents_read_retention (const char *text, size_t len,
                                           dfs_object_lock_t *out, dfs_error_t *err)
{
    static const schema_element_t elements[] = {
        {"Mode", .id = MODE}, {"RetainUntilDate", .id = UNTIL}, {0}};
    schema_reader_t reader = {
        "Retention", "ObjectLockRetention", elements, on_lock, .arg = out, .err = err};
    const failure_t *failure = schema_parse (&reader, text, len);

    if (failure || !out->mode == !out->until_ns)
        return failure;
    fail (err, DFS_EINVAL,
          "the element Retention needs both Mode and RetainUntilDate, or neither");
    return &FAILURE_MALFORMED_XML;
}

const failure_t *documents_read_legal_hold (const char *text, size_t len,
                                            dfs_object_lock_t *out, dfs_error_t *err)
{
    static const schema_element_t elements[] = {
        {"Status", STATUS, .flags = SCHEMA_REQUIRED}, {0}};
    schema_reader_t reader = {
        "LegalHold", "ObjectLockLegalHold", elements, on_lock, .arg = out, .err = err};

    return schema_parse (&reader, text, len);
}
