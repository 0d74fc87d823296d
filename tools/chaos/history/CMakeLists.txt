# The judges of histories: pure, and shared with the simulator.
add_library(catena_history STATIC book.c book_judge.c check_linear.c check_listing.c check_once.c check_serial.c
            coverage.c graph.c history.c outage.c transaction_log.c)
target_link_libraries(catena_history PUBLIC catena_wire catena_base)
