/* SPDX-License-Identifier: MPL-2.0 */
/* The actions and the text form of the grants of program keys. dfs_people.h exports the
 * same actions. Any thread may call these functions. */
#ifndef MSGS_AUTH_KEY_GRANT_H
#define MSGS_AUTH_KEY_GRANT_H

#include <stdbool.h>

#include "common/error.h"
#include "msgs/entry.pb-c.h"

#define KEY_POLICY_LEVEL                                                               \
    "this policy needs format level 6: run 'dfs-client admin upgrade'"

enum key_action {
    KEY_GET = 1,
    KEY_LIST = 2,
    KEY_CREATE = 4,
    KEY_CHANGE = 8,
    KEY_DELETE = 16,
    KEY_MANAGE = 32,
    KEY_ALL = 63,
};
enum { KEY_GRANTS_MAX = 100, KEY_ACTIONS_TEXT = 48, KEY_POLICY_MAX = 256000 };

/* Returns the actions of the permission RIGHT. */
uint32_t key_actions_of (int right);
/* Returns the lowest permission that has all ACTIONS. */
int key_actions_bound (uint32_t actions);
/* Convert between actions and a text such as "read" or "create,change". The result for
 * an invalid text is 0. */
const char *key_actions_format (uint32_t actions, char text[KEY_ACTIONS_TEXT]);
uint32_t key_actions_parse (const char *text, size_t len);

/* Sets *OUT to grant I of KEY, or returns false if there is none. The directory and the
 * permission of a key without a list are its only grant. */
bool key_grant_at (const Dfs__User *key, size_t i, Dfs__KeyGrant *out);
/* Returns the actions of all grants of KEY. */
uint32_t key_grant_actions (const Dfs__User *key);
/* Returns true if DIR is the directory of a grant of KEY. */
bool key_grant_names (const Dfs__User *key, uint64_t dir);
/* Returns true if the grants of KEY name S3 requests. */
bool key_grant_has_policy (const Dfs__User *key);
/* Returns true if RULE, a KeyGrant.s3, covers REQUEST, which is "ACTION:BUCKET/KEY". */
bool key_grant_covers (const char *rule, const char *request);
/* Returns true if RULE, which may be NULL, has the statements of a policy. */
bool key_policy_is_text (const char *rule);
/* Returns true if two such policies allow REQUEST. NULL allows all. */
bool key_policy_allows (const char *first, const char *second, const char *request);
/* Validates the grants of a request. */
int key_grant_check (const Dfs__OpKeyEdit *edit, dfs_error_t *err);

#endif
