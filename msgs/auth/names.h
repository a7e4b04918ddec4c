/* SPDX-License-Identifier: MPL-2.0 */
/* Names of principals and machines that have a special meaning for both brokers and
 * clients. */
#ifndef MSGS_AUTH_NAMES_H
#define MSGS_AUTH_NAMES_H

#include <stdbool.h>
#include <string.h>

/* As the label of USER_FORGET, this name selects the user's unused invitations. */
#define NAMES_INVITATIONS "(invitations)"

/* A program key that shares its name is stored as OWNER/NAME. This function returns
 * NAME. */
static inline const char *names_short (const char *stored)
{
    const char *slash = strchr (stored, '/');

    return slash ? slash + 1 : stored;
}

/* The access key of a download link has this prefix and 8 hexadecimal digits. */
#define NAMES_DOWNLOAD_LINK "download-link-"

static inline bool names_is_download_link (const char *name)
{
    const size_t prefix = strlen (NAMES_DOWNLOAD_LINK);

    return strncmp (name, NAMES_DOWNLOAD_LINK, prefix) == 0 &&
           strspn (name + prefix, "0123456789abcdef") == 8 && !name[prefix + 8];
}

#endif
