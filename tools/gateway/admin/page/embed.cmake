# cmake -DOUT=FILE.c -DFILES=a;b -P embed.cmake: the bytes of files as arrays: page.js becomes gw_page_js.
set(text "/* Made by embed.cmake. */\n#include \"tools/gateway/admin/page.h\"\n")
foreach(file ${FILES})
  get_filename_component(name ${file} NAME)
  string(REGEX REPLACE "[^a-z0-9]" "_" name ${name})
  file(READ ${file} bytes HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${bytes}")
  string(APPEND text "static const uint8_t bytes_${name}[] = {${bytes}};\n"
                     "const struct slice gw_${name} = {bytes_${name}, sizeof bytes_${name}};\n")
endforeach()
file(WRITE ${OUT} "${text}")
