add_library(catena_client_core STATIC
  ask.c bucket.c check.c core.c explain.c explain_outcome.c feed.c flow.c map.c op.c op_admin.c op_bucket_delete.c
  op_changes.c op_chunk.c op_fence.c op_get.c op_list.c op_parts.c op_update.c peer.c position.c reader.c retry.c
  route.c session.c split.c submit.c watch.c window.c)
target_link_libraries(catena_client_core PUBLIC catena_placement catena_wire)
