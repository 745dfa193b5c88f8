cmake_minimum_required(VERSION 4.4)
project(sign C)
set(CMAKE_C_STANDARD 23)

execute_process(
  COMMAND hsmbridge pkcs11 --include
  OUTPUT_VARIABLE HEADERS OUTPUT_STRIP_TRAILING_WHITESPACE
  COMMAND_ERROR_IS_FATAL ANY)

add_executable(sign sign.c)
target_include_directories(sign PRIVATE ${HEADERS})
target_link_libraries(sign PRIVATE ${CMAKE_DL_LIBS})
