using System.Net.Mime;
using System.Text.Json;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Removes a content type that cannot be true of a string or of bytes. Such a label usually came
/// with the headers of another message. A label that may be true stays, because programs forward
/// messages as text or bytes, and publish JSON that they have serialized themselves.
/// </summary>
internal static class ContentTypeCorrection
{
    public const string Warning =
        "A string is not JSON although its content-type says so, so it is published as text. To "
        + "keep the content-type, publish the string as bytes.";

    /// <param name="message">The message as the caller gave it.</param>
    /// <param name="payload">Its payload, with the headers of the call.</param>
    /// <param name="options">The options of the call.</param>
    /// <param name="types">The registered types.</param>
    public static Payload Apply(
        object message, Payload payload, PublishOptions options, MessageTypes types)
    {
        if (options.Headers is null || !IsRaw(message) || types.Contains(message.GetType()))
        {
            return payload;
        }

        var label = ContentTypes.Of(payload);
        var isWrong = TypedMessageHeaders.AreMarked(options.Headers)
            && types.FindFor(label) is { } type
            ? type.TryRead(type.Read, payload.Data, out _) is null
            : message is string && NamesJson(label) && !MayBeJson(payload.Data.Span);
        if (!isWrong)
        {
            return payload;
        }

        var headers = payload.Headers.RemoveAll(header => ContentTypes.IsHeader(header.Key));
        return payload with
        {
            Headers = message is string
                ? headers.Insert(0, new(MessageTypes.ContentType, ContentTypes.Text))
                : headers,
        };
    }

    private static bool IsRaw(object message) =>
        message is string or byte[] or ReadOnlyMemory<byte> or Memory<byte> or ArraySegment<byte>;

    private static bool NamesJson(string? contentType) =>
        contentType?.Split(';')[0].Trim() is { } media
        && (media.Equals(MediaTypeNames.Application.Json, StringComparison.OrdinalIgnoreCase)
            || media.EndsWith("+json", StringComparison.OrdinalIgnoreCase));

    /// <summary>What begins like an object is meant as JSON, even if it is malformed.</summary>
    private static bool MayBeJson(ReadOnlySpan<byte> text)
    {
        text = text.StartsWith("\uFEFF"u8) ? text[3..] : text;
        if (text.TrimStart(" \t\r\n"u8) is [(byte)'{', ..])
        {
            return true;
        }

        try
        {
            var anyDepth = new JsonReaderOptions { MaxDepth = int.MaxValue };
            var reader = new Utf8JsonReader(text, anyDepth);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
