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
    public static Memory<byte> DecodeJson(HttpRequest request, byte[] json)
    {
        // An unknown name, such as the common utf8, counts as no name.
        var named = request.GetTypedHeaders().ContentType?.Charset is { Length: > 0 } charset
            ? SavedText.FindEncoding(charset.Value!.Trim('"'))
            : null;
        if (named is null or UTF8Encoding
            && json is [(byte)'{', ..] && !json.Contains((byte)0) && Utf8.IsValid(json))
        {
            // Decoding would copy a batch of megabytes, and return the same bytes.
            return json;
        }

        try
        {
            return Encoding.UTF8.GetBytes(SavedText.Decode(json, named));
        }
        catch (UndecodableTextException e)
        {
            throw ApiException.Invalid("body-invalid",
                $"Line {e.Line} of the request body {e.Cause}. Send JSON in UTF-8, or name its "
                + "encoding with the parameter charset of the Content-Type.");
        }
    }

    /// <summary>
    /// Cuts the middle out of a parser's error, which can quote all the rest of the body. The cause
    /// and the position are at its end.
    /// </summary>
    public static string Shorten(string error) =>
        error.Length > 400 ? $"{error[..30]}…{error[^130..]}" : error;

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
        var bytes = DecodeJson(context.Request, body).Span;
        if (bytes.Trim(" \r\n\t"u8).IsEmpty)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize(bytes, type);
        }
        catch (JsonException e)
        {
            throw ApiException.Invalid(
                "body-invalid", $"Expected {expected}: {Shorten(e.Message)}");
        }
    }
}
