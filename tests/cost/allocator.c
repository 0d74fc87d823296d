/* Replaces the C library's allocator with one whose calls have a fixed cost.
 *
 * What glibc's malloc executes depends on all earlier allocations, including the test framework's
 * copies of file names. The length of the checkout's path then moves a count by several percent.
 *
 * For one thread. Memory is never reused. */
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum {
    ALIGNMENT = 64, /* the cost of memcpy depends on it */
    HEAP_BYTES = 512 << 20,
    DELAY_ROUNDS = 20, /* so that an allocation costs about as much as glibc's malloc and free */
};

static _Alignas(ALIGNMENT) uint8_t heap[HEAP_BYTES];
static size_t used;

static void *allocate(size_t alignment, size_t size)
{
    for (volatile int round = 0; round < DELAY_ROUNDS; round++)
        continue;
    size_t at = used + sizeof size;
    at += -(uintptr_t)(heap + at) % (alignment > ALIGNMENT ? alignment : ALIGNMENT);
    if (at > HEAP_BYTES || size > HEAP_BYTES - at)
        abort();
    memcpy(heap + at - sizeof size, &size, sizeof size);
    used = at + size;
    return heap + at;
}

void *malloc(size_t size)
{
    return allocate(ALIGNMENT, size);
}

void *aligned_alloc(size_t alignment, size_t size)
{
    return allocate(alignment, size);
}

/* The memory is zero already, but clearing it is part of the cost. */
void *calloc(size_t nmemb, size_t size)
{
    size_t bytes;
    if (__builtin_mul_overflow(nmemb, size, &bytes))
        return NULL;
    return memset(allocate(ALIGNMENT, bytes), 0, bytes);
}

size_t malloc_usable_size(void *ptr)
{
    size_t size = 0;
    if (ptr != NULL)
        memcpy(&size, (uint8_t *)ptr - sizeof size, sizeof size);
    return size;
}

void *realloc(void *ptr, size_t size)
{
    size_t old_size = malloc_usable_size(ptr);
    void *moved = allocate(ALIGNMENT, size);
    return ptr == NULL ? moved : memcpy(moved, ptr, old_size < size ? old_size : size);
}

void free(void *ptr)
{
    (void)ptr;
}
