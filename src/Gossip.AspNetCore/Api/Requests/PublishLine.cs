using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Unicode;
using Gossip.Actors.Protocol;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Parses the payload in one line of a batch, in place: decoding escapes or base64 never makes a
/// text longer, so the result overwrites its encoded form.
/// </summary>
internal static class PublishLine
{
    /// <exception cref="FormatException">Says what is wrong with the line.</exception>
    public static Payload Read(Memory<byte> line)
    {
        try
        {
            return ReadObject(line);
        }
        catch (JsonException e)
        {
            throw new FormatException(e.Message, e);
        }
        catch (InvalidOperationException e)
        {
            // Utf8JsonReader throws this for half a surrogate pair.
            throw new FormatException("a string is not valid Unicode", e);
        }
    }

    private static Payload ReadObject(Memory<byte> line)
    {
        ReadOnlyMemory<byte>? data = null, base64 = null;
        ImmutableArray<KeyValuePair<string, string>>? headers = null;
        var reader = new Utf8JsonReader(line.Span);
        Expect(ref reader, JsonTokenType.StartObject, "an object, { … }");
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("data"u8) && data is null)
            {
                data = Text(ref reader, line);
            }
            else if (reader.ValueTextEquals("base64"u8) && base64 is null)
            {
                base64 = FromBase64(Text(ref reader, line));
            }
            else if (reader.ValueTextEquals("headers"u8) && headers is null)
            {
                headers = Headers(ref reader);
            }
            else
            {
                throw new FormatException(
                    $"the property \"{reader.GetString()}\" is unknown or duplicated; the allowed "
                    + "properties are data, base64 and headers");
            }
        }

        // Throws if anything follows the object.
        reader.Read();
        return data is null != base64 is null
            ? new(data ?? base64!.Value, headers ?? [])
            : throw new FormatException("exactly one of \"data\" and \"base64\" is required");
    }

    /// <summary>Reads a text as a slice of the line; null for the JSON value null.</summary>
    private static Memory<byte>? Text(ref Utf8JsonReader reader, Memory<byte> line)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.Null)
        {
            return null;
        }

        if (reader.TokenType != JsonTokenType.String)
        {
            throw new FormatException("\"data\" and \"base64\" must be strings");
        }

        var start = (int)reader.TokenStartIndex + 1;
        var spelled = line.Slice(start, reader.ValueSpan.Length);
        if (!reader.ValueIsEscaped)
        {
            return Utf8.IsValid(spelled.Span)
                ? spelled
                : throw new FormatException("a string is not valid UTF-8");
        }

        var room = ArrayPool<byte>.Shared.Rent(spelled.Length);
        try
        {
            var length = reader.CopyString(room);
            room.AsSpan(0, length).CopyTo(spelled.Span);
            return spelled[..length];
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(room);
        }
    }

    private static Memory<byte>? FromBase64(Memory<byte>? text) =>
        text is not { } spelled ? null
            : Base64.DecodeFromUtf8InPlace(spelled.Span, out var length) == OperationStatus.Done
            ? spelled[..length]
            : throw new FormatException("the value of \"base64\" is not valid base64");

    /// <summary>Reads headers and sorts them by name: their order has no meaning.</summary>
    private static ImmutableArray<KeyValuePair<string, string>> Headers(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.Null)
        {
            return [];
        }

        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new FormatException("\"headers\" must be an object with string values");
        }

        var headers = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(1);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            Expect(ref reader, JsonTokenType.String, "a string as the value of a header");
            headers.Add(new(name, reader.GetString()!));
        }

        headers.Sort((one, other) => string.CompareOrdinal(one.Key, other.Key));
        for (var i = 1; i < headers.Count; i++)
        {
            if (headers[i].Key == headers[i - 1].Key)
            {
                throw new FormatException($"the header \"{headers[i].Key}\" is duplicated");
            }
        }

        return headers.DrainToImmutable();
    }

    private static void Expect(ref Utf8JsonReader reader, JsonTokenType type, string what)
    {
        reader.Read();
        if (reader.TokenType != type)
        {
            throw new FormatException($"expected {what}");
        }
    }
}
