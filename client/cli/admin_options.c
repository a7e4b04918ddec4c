/* SPDX-License-Identifier: MPL-2.0 */
/* Which options each action of the verb admin takes. All others are refused, so that no
 * action silently ignores one. */
#include <stdio.h>
#include <string.h>

#include "verbs.h"

static const struct {
    const char *words[2]; /* the second may be NULL */
    const char *options;  /* long names, each between spaces */
} actions[] = {
    {{"remove", NULL}, " force "},
    {{"upgrade", NULL}, " dry-run "},
    {{"audit", NULL}, " since "},
    {{"backup", "check"}, ""},
    {{"backup", NULL}, " add follow "},
    {{"history", "prune"}, " older dry-run "},
    {{"policy", "create"},
     " replicas min-replicas chunk-size history history-max keep lock "},
    {{"policy", "set"},
     " replicas min-replicas chunk-size history history-max keep lock "},
    {{"policy", "assign"}, " recursive "},
    {{"user", "add"}, " write read admin gateway for key here "},
    {{"user", "invite"}, " for key here "},
    {{"cluster", "card"}, " write read admin for "},
    {{"cluster", "add"}, " users "},
    {{"tree", "follow"}, " bandwidth hours "},
    {{"tree", "take"}, " lost "},
};
enum { ACTIONS = sizeof actions / sizeof actions[0] };

static bool takes (size_t action, const char *option)
{
    char word[64];

    snprintf (word, sizeof word, " %s ", option);
    return strstr (actions[action].options, word) != NULL;
}

static void refuse (const char *option)
{
    char list[128] = "";

    for (size_t i = 0; i < ACTIONS; i++) {
        const char *const *words = actions[i].words;
        size_t len = strlen (list);
        if (takes (i, option))
            snprintf (list + len, sizeof list - len, "%s'%s%s%s'", len ? " or " : "",
                      words[0], words[1] ? " " : "", words[1] ? words[1] : "");
    }
    tool_usage ("--%s goes with %s%s", option, list,
                strcmp (option, "add") == 0
                    ? "; to let a user add files: share DIR USER --add"
                    : "");
}

void admin_check_option (char *const *words, int n, const char *option)
{
    for (size_t i = 0; i < ACTIONS; i++) {
        const char *const *its = actions[i].words;
        if (strcmp (words[0], its[0]) != 0 ||
            (its[1] && (n < 2 || strcmp (words[1], its[1]) != 0)))
            continue;
        if (takes (i, option))
            return;
        break;
    }
    refuse (option);
}
