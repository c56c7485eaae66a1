// One streaming interface to the decoders of zlib and Brotli.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef enum __attribute__((enum_extensibility(closed))) MartletFormat {
    MartletFormatGzipOrZlib,
    MartletFormatRawDeflate,
    MartletFormatBrotli,
} MartletFormat;

typedef enum __attribute__((enum_extensibility(closed))) MartletProgress {
    // The input is used up, or the output is full.
    MartletProgressUnfinished,
    MartletProgressFinished,
    MartletProgressFailed,
} MartletProgress;

typedef struct MartletDecoder MartletDecoder;

// NULL without memory.
MartletDecoder *martlet_decoder_create(MartletFormat format);
void martlet_decoder_destroy(MartletDecoder *decoder);

// Lowers both counts by the bytes that it has read and written. Each count must be below 4 GiB.
MartletProgress martlet_decoder_run(
    MartletDecoder *decoder, const uint8_t *input, size_t *input_left, uint8_t *output, size_t *output_left);
