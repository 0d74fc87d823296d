# chain_plan: the pure function from an old chain to the next one, and its oracle. It needs the structs
# of wire/messages.h, no code of wire.
add_library(catena_chain_plan STATIC chain_plan.c join_plan.c row.c validate.c)
target_link_libraries(catena_chain_plan PUBLIC catena_base)
