/* SPDX-License-Identifier: MPL-2.0 */
/* Runs ldapsearch and wbinfo, and parses their output. A result counts only if the
 * program has succeeded. The password is passed in a file that exists only in memory.
 */
#include <ctype.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/directory/directory.h"
#include "common/memory.h"
#include "common/process.h"
#include "common/units.h"

#define TIME_LIMIT       (60 * SEC) /* for one program */
#define CAPABILITY_OF_AD "1.2.840.113556.1.4.800"
enum { OUTPUT_MAX = 128 * MIB, SIDS_PER_CALL = 500 };

/* Returns false for a line that it cannot parse. */
typedef bool (parse_f) (char *line, json_t *result);

static int explain_failure (const subprocess_t *run, dfs_error_t *err)
{
    char *to = run->errors.text;

    if (run->missing)
        return fail (err, DFS_ESYS, "%s is not installed: install the package %s",
                     run->name,
                     *run->name == 'l' ? "ldap-utils" : "winbind, or use --no-numbers");
    if (run->status < 0 || !*to)
        return fail_from (err, run->err.code, &run->err);
    for (const char *at = to; *at; at++)
        if (!iscntrl ((unsigned char)*at))
            *to++ = *at;
        else if (*at == '\n' && at[1])
            *to++ = ' ';
    *to = 0;
    return fail (err, DFS_ESYS, "%s: %s", run->name, run->errors.text);
}

static int read_program (const char *program, const json_t *words, parse_f *parse,
                         json_t *result, dfs_error_t *err)
{
    const char **argv = memory_calloc (json_array_size (words) + 2, sizeof *argv);
    subprocess_t run = {.argv = argv,
                        .out.limit = OUTPUT_MAX,
                        .errors.limit = 399,
                        .timeout_ns = TIME_LIMIT,
                        .dies_with_caller = true};

    argv[0] = program;
    for (size_t i = 0; i < json_array_size (words); i++)
        argv[i + 1] = json_string_value (json_array_get (words, i));
    int rc = process_run (&run, NULL);
    bool valid = rc == DFS_OK;
    for (char *at = run.out.text; valid && at < run.out.text + run.out.len;) {
        char *line = strsep (&at, "\n");
        valid = at && parse (line, result);
    }
    if (rc < 0 && rc != DFS_ETOOBIG)
        rc = explain_failure (&run, err);
    else if (!valid)
        rc = fail (err, DFS_EPROTO, "the output of %s is too large or malformed",
                   program);
    process_clear (&run);
    free (argv);
    return rc;
}

/* --- ldapsearch --- */

static uint32_t little_endian (const uint8_t *b)
{
    return b[0] | b[1] << 8 | b[2] << 16 | (uint32_t)b[3] << 24;
}

/* Converts the two binary attributes to their usual text. */
static json_t *decode_value (const char *attribute, uint8_t *b, size_t len)
{
    char text[256];

    if (strcmp (attribute, "objectguid") == 0)
        return len != 16
                   ? NULL
                   : json_sprintf (
                         "%08x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x",
                         little_endian (b), b[5], b[4], b[7], b[6], b[8], b[9], b[10],
                         b[11], b[12], b[13], b[14], b[15]);
    if (strcmp (attribute, "objectsid") == 0) {
        if (len < 8 || b[1] > 15 || len != 8 + 4U * b[1])
            return NULL;
        int n = snprintf (text, sizeof text, "S-%u-%u", b[0], b[7]);
        for (size_t i = 8; i < len; i += 4)
            n += snprintf (text + n, sizeof text - (size_t)n, "-%u",
                           little_endian (b + i));
        return json_string (text);
    }
    /* A NUL must make a name invalid, and not shorter. */
    for (uint8_t *nul; (nul = memchr (b, 0, len));)
        *nul = 1;
    return json_stringn_nocheck ((const char *)b, len);
}

static bool parse_ldif (char *line, json_t *entries)
{
    char *value = line;
    const char *attribute = strsep (&value, ":");

    if (!*line || *line == '#')
        return true;
    if (!value)
        return false;
    for (char *c = line; *c; c++)
        *c = (char)tolower ((unsigned char)*c);
    const bool encoded = *value == ':';
    value += encoded + (value[encoded] == ' ');
    size_t len = strlen (value);
    uint8_t *bytes = (uint8_t *)memory_strdup (value);
    json_t *decoded =
        encoded && sodium_base642bin (bytes, len, value, len, NULL, &len, NULL,
                                      sodium_base64_VARIANT_ORIGINAL) < 0
            ? NULL
            : decode_value (attribute, bytes, len);
    free (bytes);
    if (strcmp (attribute, "dn") == 0)
        json_array_append_new (entries, json_object ());
    json_t *entry = json_array_get (entries, json_array_size (entries) - 1);
    if (!json_object_get (entry, attribute))
        json_object_set_new (entry, attribute, json_array ());
    return json_array_append_new (json_object_get (entry, attribute), decoded) == 0;
}

static void add_words (json_t *to, const char *const *words)
{
    for (; *words; words++)
        json_array_append_new (to, json_string (*words));
}

static json_t *search (const json_t *source, const char *const *query, dfs_error_t *err)
{
    const char *password = member_text (source, "password"),
               *keytab = member_text (source, "keytab");
    const int secret = memfd_create ("password", 0);
    json_t *words = json_array (), *entries = json_array ();
    char path[32];

    snprintf (path, sizeof path, "/proc/self/fd/%d", secret);
    add_words (words, WORDS ("-LLL", "-o", "ldif-wrap=no", "-o", "nettimeout=10", "-H",
                             member_text (source, "servers")));
    add_words (words, *keytab ? WORDS ("-Q", "-N", "-Y", "GSSAPI", "-O", "minssf=56")
                      : *password
                          ? WORDS ("-x", "-D", member_text (source, "bind"), "-y", path)
                          : WORDS ("-x", "-D", ""));
    if (member_flag (source, "start_tls"))
        add_words (words, WORDS ("-ZZ"));
    add_words (words, query);
    /* These variables take precedence over ldap.conf. */
    setenv ("LDAPTLS_REQCERT", "demand", 1);
    if (*member_text (source, "ca_file"))
        setenv ("LDAPTLS_CACERT", member_text (source, "ca_file"), 1);
    if (*keytab) {
        setenv ("KRB5_CLIENT_KTNAME", keytab, 1);
        setenv ("KRB5CCNAME", "MEMORY:dfs", 1);
    }
    const int rc =
        secret < 0 || fchmod (secret, 0600) < 0 || dprintf (secret, "%s", password) < 0
            ? fail_errno (err, "cannot pass the password to ldapsearch")
            : read_program ("ldapsearch", words, parse_ldif, entries, err);
    close (secret);
    json_decref (words);
    if (rc == 0)
        return entries;
    json_decref (entries);
    return NULL;
}

const char *directory_value (const json_t *entry, const char *attribute)
{
    const char *text =
        json_string_value (json_array_get (json_object_get (entry, attribute), 0));

    return text ? text : "";
}

int directory_probe (json_t *source, dfs_error_t *err)
{
    json_t *found = search (source,
                            WORDS ("-b", "", "-s", "base", "(objectClass=*)",
                                   "defaultNamingContext", "namingContexts",
                                   "supportedCapabilities"),
                            err);
    const json_t *root = json_array_get (found, 0),
                 *all = json_object_get (root, "supportedcapabilities");
    const char *base = directory_value (root, "defaultnamingcontext");
    bool active = false;

    if (!found)
        return wrap (err, "cannot connect to the directory");
    for (size_t i = 0; i < json_array_size (all); i++)
        active |=
            strcmp (json_string_value (json_array_get (all, i)), CAPABILITY_OF_AD) == 0;
    json_object_set_new (source, "active_directory", json_boolean (active));
    if (!*base && json_array_size (json_object_get (root, "namingcontexts")) == 1)
        base = directory_value (root, "namingcontexts");
    if (!*member_text (source, "base"))
        json_object_set_new (source, "base", json_string (base));
    if (!*member_text (source, "name_attribute"))
        json_object_set_new (source, "name_attribute",
                             json_string (active ? "sAMAccountName" : "uid"));
    json_decref (found);
    return *member_text (source, "base")
               ? 0
               : fail (err, DFS_EINVAL, "the server names no default base: use --base");
}

json_t *directory_search (const json_t *source, bool groups, dfs_error_t *err)
{
    /* The account types are ordinary users, and the two types of security groups. */
    static const char *const classes[2][2] = {
        {"(objectClass=posixAccount)",
         "(|(objectClass=posixGroup)(objectClass=groupOfNames)(objectClass="
         "groupOfUniqueNames))"},
        {"(sAMAccountType=805306368)",
         "(|(sAMAccountType=268435456)(sAMAccountType=536870912))"}};
    const bool active = member_flag (source, "active_directory");
    const char *name = member_text (source, "name_attribute");
    char *filter =
        memory_printf ("(&%s%s)", classes[active][groups],
                       member_text (source, groups ? "group_filter" : "filter"));
#define QUERY(...)                                                                     \
    WORDS ("-b", member_text (source, "base"), "-z", "none", "-E", "pr=500/noprompt",  \
           filter, __VA_ARGS__)
    /* Active Directory returns "member" in ranges of 1,500 values. "memberOf" has the
     * same links, and no account can log in with so many groups. */
    json_t *entries = search (
        source,
        active ? QUERY (name, "sAMAccountName", "objectGUID", "objectSid", "memberOf",
                        "primaryGroupID", "userAccountControl", "accountExpires")
        : groups
            ? QUERY ("cn", "entryUUID", "gidNumber", "member", "uniqueMember",
                     "memberUid")
            : QUERY (name, "uid", "entryUUID", "uidNumber", "gidNumber", "shadowExpire",
                     "pwdAccountLockedTime", "pwdEndTime", "nsAccountLock"),
        err);

    free (filter);
    if (!entries)
        wrap (err, "cannot read the %s", groups ? "groups" : "users");
    return entries;
}

/* --- wbinfo --- */

/* A line is "SID -> TYPE NUMBER", or "SID -> unmapped". */
static bool parse_mapping (char *line, json_t *numbers)
{
    const char *last = strrchr (line, ' '), *sid = strsep (&line, " ");

    return last && json_object_get (numbers, sid) &&
           json_object_set_new (
               numbers, sid,
               json_string (isdigit ((unsigned char)last[1]) ? last + 1 : "")) == 0;
}

int directory_map_sids (json_t *numbers, dfs_error_t *err)
{
    int rc = 0;

    for (void *at = json_object_iter (numbers); at && rc == 0;) {
        char *list = memory_alloc (SIDS_PER_CALL * 300), *end = list;
        for (int i = 0; at && i < SIDS_PER_CALL;
             i++, at = json_object_iter_next (numbers, at))
            end = stpcpy (stpcpy (end, i ? "," : "--sids-to-unix-ids="),
                          json_object_iter_key (at));
        json_t *words = json_pack ("[s]", list);
        rc = read_program ("wbinfo", words, parse_mapping, numbers, err);
        json_decref (words);
        free (list);
    }
    return rc;
}
