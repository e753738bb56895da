using System.Collections.Concurrent;
using System.Net.Mime;
using System.Text.Json;
using Gossip.Actors.Protocol;

namespace Gossip.Actors;

/// <summary>
/// Types of messages that a node writes and reads. Each has a short name, which is part of the
/// payload's content type: <c>application/json; type=order</c>. A payload is never deserialized
/// into a type that is not listed here. Thread-safe.
/// </summary>
public sealed class MessageTypes
{
    /// <summary>Name of the payload header that holds the content type.</summary>
    public const string ContentType = "content-type";

    private readonly ConcurrentDictionary<Type, MessageType> _byType = new();
    private readonly ConcurrentDictionary<string, MessageType> _byName =
        new(StringComparer.Ordinal);

    internal JsonMessages Json { get; } = new();

    /// <summary>
    /// Adds a type whose messages are sent as JSON. Adding it again under the same name changes
    /// nothing.
    /// </summary>
    /// <exception cref="ArgumentException">The name, or the type, is taken.</exception>
    public MessageTypes Add<T>(string name)
        where T : notnull => Register<T>(
        name,
        MediaTypeNames.Application.Json,
        message => Json.Write(typeof(T), message),
        data => JsonSerializer.Deserialize<T>(data.Span)
            ?? throw new JsonException("null is no message"),
        isJson: true);

    /// <summary>As above, with a serializer of your own.</summary>
    /// <param name="name">Letters, digits, '-', '_' and '.'; it is kept with every payload.</param>
    /// <param name="mediaType">Of the bytes, for readers that do not know the type.</param>
    /// <param name="write">Must not keep or change the message.</param>
    /// <param name="read">May throw: then the payload cannot be read.</param>
    /// <exception cref="ArgumentException">The name, or the type, is taken.</exception>
    public MessageTypes Add<T>(
        string name, string mediaType, Func<T, ReadOnlyMemory<byte>> write,
        Func<ReadOnlyMemory<byte>, T> read)
        where T : notnull => Register(name, mediaType, write, read, isJson: false);

    private MessageTypes Register<T>(
        string name, string mediaType, Func<T, ReadOnlyMemory<byte>> write,
        Func<ReadOnlyMemory<byte>, T> read, bool isJson)
        where T : notnull
    {
        if (name.Length == 0
            || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
        {
            throw new ArgumentException($"'{name}' is no name of a message type.", nameof(name));
        }

        var type = new MessageType(
            typeof(T), $"{mediaType}; type={name}", m => write((T)m), data => read(data), isJson);
        if (_byName.GetOrAdd(name, type).Type != typeof(T)
            || _byType.GetOrAdd(typeof(T), type).Header != type.Header)
        {
            throw new ArgumentException(
                $"'{name}' names another type already, or {typeof(T)} has another name.",
                nameof(name));
        }

        return this;
    }

    /// <exception cref="GossipException">message-type-unknown.</exception>
    internal Payload Write<T>(T message)
        where T : notnull
    {
        // The declared type is used if it can write the whole message: readers know its name.
        var actual = message.GetType();
        var type = _byType.GetValueOrDefault(typeof(T));
        if (type is null || (type.IsJson && Json.Ignores(type.Type, actual)))
        {
            type = _byType.GetValueOrDefault(actual) ?? type ?? throw new GossipException(
                "message-type-unknown",
                $"The message type {actual} is not registered. Add it to "
                + $"GossipDependencies.Messages with Add<{actual.Name}>(name).");
        }

        return new(type.Write(message), [KeyValuePair.Create(ContentType, type.Header)]);
    }

    /// <exception cref="GossipException">message-type-unknown, message-unreadable.</exception>
    internal object Read(Payload payload)
    {
        var header = payload.Headers.FirstOrDefault(h => h.Key == ContentType).Value;
        var name = header?.Split("; type=") is [_, var last] ? last : null;
        if (name is null || !_byName.TryGetValue(name, out var type))
        {
            throw new GossipException(
                "message-type-unknown",
                $"A payload's content type is '{header}', which names no message type here.");
        }

        try
        {
            return type.Read(payload.Data);
        }
#pragma warning disable CA1031 // Not swallowed: whoever reads decides what becomes of it.
        catch (Exception e)
#pragma warning restore CA1031
        {
            throw new GossipException(
                "message-unreadable", $"A payload is no {type.Type.Name}: {e.Message}", e);
        }
    }

    private sealed record MessageType(
        Type Type, string Header, Func<object, ReadOnlyMemory<byte>> Write,
        Func<ReadOnlyMemory<byte>, object> Read, bool IsJson);
}
