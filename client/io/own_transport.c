#include "client/io/own_transport.h"

#include "base/features.h"
#include "base/system/release.h"
#include "wire/transport/thread_room.h"

struct transport *own_transport_new(const struct catena_client *client,
                                    const struct catena_cluster *cluster)
{
    char software[BOUND_NAME_BYTES + 1];
    (void)text_format(software, sizeof software, "libcatena %s", release_version);
    struct transport_options options = {
        .hello = {.wire_version = WIRE_VERSION,
                  .role = WIRE_ROLE_CLIENT,
                  .incarnation = random_u64(),
                  .software = slice_of_text(software),
                  .features = FEATURES_KNOWN},
        .connections_max = 1,
        .queue_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
        .frame_payload_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
        .tls = client->tls,
    };
    (void)uuid_parse(cluster->cluster, &options.hello.cluster); /* others refuse us, and say why */
    return thread_room_is_there(0, NULL) ? transport_new(&options) : NULL;
}
