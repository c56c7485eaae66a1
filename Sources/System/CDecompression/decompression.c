#include "decompression.h"

#include <brotli/decode.h>
#include <stdlib.h>
#include <zlib.h>

struct MartletDecoder {
    // NULL for the formats of zlib.
    BrotliDecoderState *brotli;
    z_stream zlib;
};

MartletDecoder *martlet_decoder_create(MartletFormat format) {
    MartletDecoder *decoder = calloc(1, sizeof *decoder);
    if (!decoder) return NULL;
    if (format == MartletFormatBrotli) {
        decoder->brotli = BrotliDecoderCreateInstance(NULL, NULL, NULL);
        if (decoder->brotli) return decoder;
    } else {
        // A negative size means no header, and adding 32 accepts either header.
        int window_bits = format == MartletFormatRawDeflate ? -MAX_WBITS : MAX_WBITS + 32;
        if (inflateInit2(&decoder->zlib, window_bits) == Z_OK) return decoder;
    }
    free(decoder);
    return NULL;
}

void martlet_decoder_destroy(MartletDecoder *decoder) {
    if (decoder->brotli) {
        BrotliDecoderDestroyInstance(decoder->brotli);
    } else {
        inflateEnd(&decoder->zlib);
    }
    free(decoder);
}

MartletProgress martlet_decoder_run(
    MartletDecoder *decoder, const uint8_t *input, size_t *input_left, uint8_t *output, size_t *output_left) {
    if (decoder->brotli) {
        BrotliDecoderResult result =
            BrotliDecoderDecompressStream(decoder->brotli, input_left, &input, output_left, &output, NULL);
        if (result == BROTLI_DECODER_RESULT_SUCCESS) return MartletProgressFinished;
        return result == BROTLI_DECODER_RESULT_ERROR ? MartletProgressFailed : MartletProgressUnfinished;
    }
    z_stream *stream = &decoder->zlib;
    stream->next_in = (Bytef *)input;
    stream->avail_in = (uInt)*input_left;
    stream->next_out = output;
    stream->avail_out = (uInt)*output_left;
    int result = inflate(stream, Z_NO_FLUSH);
    *input_left = stream->avail_in;
    *output_left = stream->avail_out;
    if (result == Z_STREAM_END) return MartletProgressFinished;
    return result == Z_OK || result == Z_BUF_ERROR ? MartletProgressUnfinished : MartletProgressFailed;
}
