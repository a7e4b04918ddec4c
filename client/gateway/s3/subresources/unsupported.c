/* SPDX-License-Identifier: MPL-2.0 */
/* The S3 settings that dfs does not have, such as replication and websites. A
 * read gets the reply of a bucket on which the setting was never made, and a delete
 * succeeds. No route sets them. The operations run on the request's thread. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/subresources/operations.h"

typedef struct setting {
    const char *name;           /* the query parameter */
    const failure_t *absent;    /* the reply, or NULL to reply with ELEMENT */
    const char *element, *text; /* the reply's root element, and the XML in it */
} setting_t;

/* clang-format off */
static const setting_t settings[] = {
    {"accelerate", NULL, "AccelerateConfiguration", ""},
    {"location", NULL, "LocationConstraint", ""},
    {"logging", NULL, "BucketLoggingStatus", ""},
    {"ownershipControls", NULL, "OwnershipControls",
     "<Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule>"},
    {"publicAccessBlock", &FAILURE_NO_ACCESS_BLOCK, NULL, NULL},
    {"replication", &FAILURE_NO_REPLICATION, NULL, NULL},
    {"requestPayment", NULL, "RequestPaymentConfiguration", "<Payer>BucketOwner</Payer>"},
    {"website", &FAILURE_NO_WEBSITE, NULL, NULL},
};
/* clang-format on */

static const setting_t *find (const char *name)
{
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (strcmp (settings[i].name, name) == 0)
            return &settings[i];
    return NULL;
}

const failure_t *s3_get_setting (s3_t *s3)
{
    const setting_t *setting = find (s3->route->query);
    const failure_t *failure = object_check_exists (s3);

    assert (setting);
    if (failure || setting->absent)
        return failure ? failure : setting->absent;
    xml_t *xml = xml_new ();
    xml_open (xml, setting->element, XML_S3_NAMESPACE);
    xml_put (xml, setting->text, strlen (setting->text));
    xml_reply (s3->request, 200, &xml);
    return NULL;
}

const failure_t *s3_delete_setting (s3_t *s3)
{
    const failure_t *failure = object_check_exists (s3);

    if (!failure)
        reply_send (s3->request, 204, NULL, "", 0);
    return failure;
}
