using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Reads the body of a request. The buffer grows with what has arrived, never with the length that
/// a caller claims.
/// </summary>
internal static class RequestBody
{
    /// <summary>Bytes of a body by default: the largest entry with every byte escaped.</summary>
    public const int BytesMaxDefault = 6 * 1024 * 1024;

    /// <summary>Bytes of a body with one JSON object: many times what any of them needs.</summary>
    private const int JsonBytesMax = 16 * 1024;

    /// <summary>Bytes that the body of a request may have.</summary>
    public static long Limit(HttpRequest request) => Math.Min(
        request.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize
            ?? BytesMaxDefault,
        Array.MaxLength);

    public static bool IsExpected(HttpContext context) =>
        context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;

    /// <summary>
    /// Reads a body; null when it is too long. A complete one protects the connection from
    /// eviction.
    /// </summary>
    public static async Task<byte[]?> ReadAsync(
        HttpRequest request, int bytesMax, CancellationToken stop)
    {
        while (true)
        {
            var read = await request.BodyReader.ReadAsync(stop);
            var body = read.Buffer;
            if (read.IsCompleted || body.Length > bytesMax)
            {
                var bytes = body.Length > bytesMax ? null : body.ToArray();
                request.BodyReader.AdvanceTo(body.End);
                if (bytes is not null)
                {
                    request.HttpContext.Features.Get<IEvictableConnection>()?.Trust();
                }

                return bytes;
            }

            request.BodyReader.AdvanceTo(body.Start, body.End);
        }
    }

    /// <summary>
    /// Converts JSON to UTF-8 without a byte order mark: it often comes from a file. Never use this
    /// for the data of a message, which stays byte for byte.
    /// </summary>
    public static Memory<byte> AsUtf8(byte[] json)
    {
        var (encoding, markBytes) = SavedText.Detect(json);
        try
        {
            return encoding is UTF8Encoding
                ? json.AsMemory(markBytes)
                : Encoding.Convert(
                    encoding, Encoding.UTF8, json, markBytes, json.Length - markBytes);
        }
        catch (DecoderFallbackException)
        {
            throw NotUtf8();
        }
    }

    /// <summary>Reads one JSON object; null when the body is blank or null.</summary>
    /// <param name="context">The request.</param>
    /// <param name="type">Type of the object.</param>
    /// <param name="expected">Example of the expected JSON, for error messages.</param>
    /// <param name="bytesMax">The size of the largest body that is accepted.</param>
    public static async Task<T?> ReadJsonAsync<T>(
        HttpContext context, JsonTypeInfo<T> type, string expected, int bytesMax = JsonBytesMax)
        where T : class
    {
        var body = await ReadAsync(context.Request, bytesMax, context.RequestAborted)
            ?? throw ApiException.TooLarge("body-too-large",
                $"The request body is larger than the limit of {bytesMax} bytes. Expected "
                + $"{expected}.");
        var bytes = AsUtf8(body).Span;
        if (bytes.Trim(" \r\n\t"u8).IsEmpty)
        {
            return null;
        }

        if (!Utf8.IsValid(bytes))
        {
            throw NotUtf8();
        }

        if (JsonTokenGuard.Odd(bytes) is { } reason)
        {
            throw ApiException.Invalid("body-invalid", $"Expected {expected}: {reason}");
        }

        try
        {
            return JsonSerializer.Deserialize(bytes, type);
        }
        catch (JsonException e)
        {
            throw ApiException.Invalid("body-invalid", $"Expected {expected}: {e.Message}");
        }
    }

    private static ApiException NotUtf8() => ApiException.Invalid(
        "body-invalid", "The request body is not valid UTF-8. Send JSON in UTF-8.");
}
