# The command-line tool. It knows the client library by its public header only.
add_library(catena_cli STATIC
  across.c admin_backup.c admin_drain.c admin_key.c admin_public.c admin_quota.c admin_scrub.c admin_split.c cli.c cert_revoke.c command_admin.c command_bucket.c command_cat.c command_cp.c command_down.c command_du.c command_get.c command_locate.c
  command_ls.c command_mv.c command_presign.c command_put.c command_rm.c command_stat.c command_status.c command_sync.c command_up.c command_uploads.c command_version.c command_versioning.c condition.c content.c copy.c copy_down.c
  copy_up.c json_read.c keep.c local.c local_certificates.c local_cluster.c local_gateway.c local_plan.c local_start.c moves_view.c name.c nested.c pool.c progress.c remove.c scrub_view.c
  similar.c single.c stop.c sync.c transfer.c unseal.c up_print.c up_wait.c versions.c walk.c)
target_sources(catena_cli PRIVATE copy_attributes.c copy_options.c download.c filter.c local_tree.c preserve.c sync_target.c upload.c workers.c)
target_sources(catena_cli PRIVATE command_cert.c command_mount.c
  command_retention.c protection.c staying.c update.c
  admin_damaged.c
  command_lock.c fence.c keeper.c
  command_append.c command_tail.c admin_restore.c
  command_watch.c follow.c position_file.c preview.c
  command_mirror.c mirror.c mirror_cluster.c mirror_headers.c mirror_queue.c mirror_s3.c mirror_source.c mirror_target.c mirror_workers.c s3_options.c)
target_sources(catena_cli PRIVATE admin_rescue.c admin_restart.c copies_view.c)
target_link_libraries(catena_cli PUBLIC catena_tools_shared catena_static catena_tls catena_system Threads::Threads)
add_executable(catena main.c)
target_link_libraries(catena PRIVATE catena_cli)
install(TARGETS catena COMPONENT client)
