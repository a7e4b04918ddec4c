/* SPDX-License-Identifier: MPL-2.0 */
/* Serves images, PDF, audio and video to the viewers of the browser. The media type
 * comes only from the table below, which has no HTML and no script, and the router
 * forbids sniffing. The page shows text files itself, as text. */
#include <string.h>

#include "client/gateway/web/files.h"

#define PDF "application/pdf"

const char *files_media_type (const char *path)
{
    static const struct {
        const char *suffix, *type;
    } types[] = {
        {"avif", "image/avif"},      {"bmp", "image/bmp"},       {"gif", "image/gif"},
        {"jpeg", "image/jpeg"},      {"jpg", "image/jpeg"},      {"png", "image/png"},
        {"svg", "image/svg+xml"},    {"webp", "image/webp"},     {"pdf", PDF},
        {"aac", "audio/aac"},        {"flac", "audio/flac"},     {"m4a", "audio/mp4"},
        {"mp3", "audio/mpeg"},       {"oga", "audio/ogg"},       {"ogg", "audio/ogg"},
        {"opus", "audio/ogg"},       {"wav", "audio/wav"},       {"m4v", "video/mp4"},
        {"mkv", "video/x-matroska"}, {"mov", "video/quicktime"}, {"mp4", "video/mp4"},
        {"ogv", "video/ogg"},        {"webm", "video/webm"},
    };
    const char *dot = strrchr (path, '.');

    for (size_t i = 0; dot && i < sizeof types / sizeof *types; i++)
        if (strcasecmp (dot + 1, types[i].suffix) == 0)
            return types[i].type;
    return NULL;
}

/* Only a PDF may be a document, and its viewer has an origin of its own. All other
 * types are attachments in a sandbox, so an SVG opened by its address runs no script.
 */
void files_preview (const gateway_t *gateway, request_t *request, const char *path)
{
    const char *type = files_media_type (path);
    dfs_error_t err = {0};

    if (!type) {
        fail (&err, DFS_EINVAL, "this type of file has no preview");
        api_reply_error (request, &err);
        return;
    }
    const bool pdf = strcmp (type, PDF) == 0;
    reply_replace_field (
        request, "Content-Security-Policy",
        pdf ? "default-src 'none'; object-src 'self'; style-src 'unsafe-inline'; "
              "frame-ancestors 'self'"
            : "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox");
    if (pdf)
        reply_replace_field (request, "X-Frame-Options", "SAMEORIGIN");
    files_send_as (request, path, backend_open_file (gateway->backend, path, &err),
                   type, pdf, &err);
}
