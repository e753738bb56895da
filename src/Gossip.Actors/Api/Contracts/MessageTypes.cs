using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net.Mime;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;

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

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private static readonly ImmutableArray<KeyValuePair<string, string>> TextHeaders =
        [new(ContentType, ContentTypes.Text)];

    private static readonly ImmutableArray<KeyValuePair<string, string>> BytesHeaders =
        [new(ContentType, MediaTypeNames.Application.Octet)];

    private readonly ConcurrentDictionary<Type, MessageType> _byType = new();
    private readonly ConcurrentDictionary<string, MessageType> _byName =
        new(StringComparer.Ordinal);

    /// <summary>By the spelling that this library writes, which then needs no parsing.</summary>
    private readonly ConcurrentDictionary<string, MessageType> _byContentType =
        new(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<Type, MessageType> _untyped = new();

    private ImmutableArray<Func<object, string?>> _partitionKeys = [];

    /// <summary>Null until a node uses these types.</summary>
    private volatile JsonWarnings? _warnings;

    /// <summary>Creates a list of types that use the default settings of System.Text.Json.
    /// </summary>
    public MessageTypes()
    {
    }

    /// <summary>Creates a list of types that are written and read with these options.</summary>
    /// <param name="options">They are copied, so later changes have no effect.</param>
    public MessageTypes(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Use(options);
    }

    /// <summary>The application's own instance; null if it has set none.</summary>
    internal JsonSerializerOptions? JsonOptions { get; private set; }

    internal JsonMessages Json { get; private set; } = JsonMessages.Default;

    internal IEnumerable<(string Name, Type Type)> Registered =>
        _byName.Select(pair => (pair.Key, pair.Value.Type));

    /// <summary>
    /// Adds a type whose messages are sent as JSON. Adding it again under the same name changes
    /// nothing. A constructor parameter is required in the JSON unless it is nullable or has a
    /// default value. Members without a public setter are read too.
    /// </summary>
    /// <exception cref="ArgumentException">The name, or the type, is taken.</exception>
    /// <exception cref="GossipException">message-invalid: JSON would lose a member.</exception>
    public MessageTypes Add<T>(string name)
        where T : notnull
    {
        Json.ThrowIfLossy(typeof(T));
        var reader = new JsonMessageReader<T>(
            () => Json.Options, (type, e) => _warnings?.OnIncomplete(type, e));
        return Register(new(
            typeof(T), name, MediaTypeNames.Application.Json,
            message => Json.Write(typeof(T), message), data => reader.Read(data))
        {
            ReadLeniently = data => reader.ReadLeniently(data),
            ReadIncomplete = reader.ReadIncomplete,
        });
    }

    /// <summary>As above, with a serializer of your own.</summary>
    /// <param name="name">Letters, digits, '-', '_' and '.'; it is kept with every payload.</param>
    /// <param name="mediaType">Of the bytes, for readers that do not know the type.</param>
    /// <param name="write">Must not keep or change the message.</param>
    /// <param name="read">May throw: then the payload cannot be read.</param>
    /// <exception cref="ArgumentException">The name, or the type, is taken.</exception>
    public MessageTypes Add<T>(
        string name, string mediaType, Func<T, ReadOnlyMemory<byte>> write,
        Func<ReadOnlyMemory<byte>, T> read)
        where T : notnull =>
        Register(new(typeof(T), name, mediaType, m => write((T)m), data => read(data)));

    /// <summary>
    /// Gives the messages of a type a partition key when they are published, like
    /// <see cref="PublishOptions.PartitionKey"/>. The key travels with the message, so all workers
    /// agree on it, even while two versions of an application run.
    /// </summary>
    /// <typeparam name="T">A registered type, or a base type of several.</typeparam>
    /// <param name="key">
    /// Returns the key, or null for none. If several apply, the first that was added counts.
    /// </param>
    public MessageTypes PartitionBy<T>(Func<T, string?> key)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(key);
        ImmutableInterlocked.Update(
            ref _partitionKeys,
            all => all.Add(message => message is T selected ? key(selected) : null));
        return this;
    }

    /// <summary>
    /// Lets the readers of exactly this type also read messages that name no type, such as the
    /// plain JSON of a device. Such a message is unreadable if the type's serializer refuses it.
    /// Call it before those readers start.
    /// </summary>
    /// <typeparam name="T">A registered type.</typeparam>
    /// <exception cref="GossipException">message-type-unknown.</exception>
    public MessageTypes AcceptUntyped<T>()
        where T : notnull
    {
        _untyped[typeof(T)] = _byType.GetValueOrDefault(typeof(T)) ?? throw new GossipException(
            "message-type-unknown",
            $"AcceptUntyped needs a registered type. Register {typeof(T)} with "
            + $"AddMessage<{typeof(T).Name}>(name), or add it to GossipDependencies.Messages.");
        return this;
    }

    /// <exception cref="ArgumentException">A name, or a type, is taken.</exception>
    internal void AddAll(MessageTypes other)
    {
        foreach (var type in other._byType.Values)
        {
            Register(type);
        }

        foreach (var (reader, type) in other._untyped)
        {
            _untyped[reader] = type;
        }

        ImmutableInterlocked.Update(
            ref _partitionKeys, all => [.. all.Union(other._partitionKeys)]);
    }

    /// <summary>Sets the options, also for the types that were added. Call it before any is used.
    /// </summary>
    /// <exception cref="GossipException">message-invalid.</exception>
    internal void Use(JsonSerializerOptions options)
    {
        if (options == JsonOptions)
        {
            return;
        }

        (JsonOptions, Json) = (options, new(options));
        foreach (var type in _byType.Values.Where(type => type.IsJson))
        {
            Json.ThrowIfLossy(type.Type);
        }
    }

    /// <summary>Logs the members of replayed messages whose JSON does not fit.</summary>
    internal void WarnThrough(ILogger logger) => _warnings = new(logger);

    internal static bool IsName(string name) =>
        name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <summary>The type name in a payload's content type, registered or not; or null.</summary>
    internal static string? NameOf(Payload payload) =>
        ContentTypes.TypeNameIn(ContentTypes.Of(payload));

    /// <summary>The registered type with this name, or null.</summary>
    internal MessageType? Find(string? name) =>
        name is null ? null : _byName.GetValueOrDefault(name);

    /// <summary>The registered type that a content type names, or null.</summary>
    internal MessageType? FindFor(string? contentType) => contentType is null
        ? null
        : _byContentType.GetValueOrDefault(contentType)
            ?? Find(ContentTypes.TypeNameIn(contentType));

    /// <summary>The type as which a reader gets messages that name none; null if it does not.
    /// </summary>
    internal MessageType? FindUntyped(Type reader) => _untyped.GetValueOrDefault(reader);

    internal bool Contains(Type type) => _byType.ContainsKey(type);

    /// <summary>
    /// Serializes a message by its runtime type. Strings, bytes and payloads need no registration.
    /// </summary>
    /// <exception cref="GossipException">message-type-unknown.</exception>
    internal Payload Write<T>(T message)
        where T : notnull => Write(message, typeof(T));

    /// <summary>As above, for a variable of the declared type.</summary>
    internal Payload Write(object message, Type declared)
    {
        if (TypeFor(declared, message.GetType()) is { } type)
        {
            return new(type.Write(message), WithPartitionKey(type.Headers, message));
        }

        return message switch
        {
            string text => new(StrictUtf8.GetBytes(text), TextHeaders),
            byte[] bytes => new(bytes),
            ReadOnlyMemory<byte> bytes => new(bytes),
            Memory<byte> bytes => new(bytes),
            ArraySegment<byte> bytes => new(bytes),
            Payload payload => payload,
            _ when ListTypeFor(declared) is { } list =>
                new(Json.Write(declared, message), WithPartitionKey(list.Headers, message)),
            _ => throw NotRegistered(declared, message.GetType()),
        };
    }

    /// <summary>
    /// Serializes an event of a topic actor. Its only header is the content type, because nothing
    /// else is stored. What <see cref="Read"/> could not restore is refused.
    /// </summary>
    /// <exception cref="GossipException">message-type-unknown.</exception>
    internal Payload WriteEvent<T>(T persisted)
        where T : notnull
    {
        var payload = Write(persisted);
        var headers = FindFor(ContentTypes.Of(payload))?.Headers ?? persisted switch
        {
            string => TextHeaders,
            byte[] => BytesHeaders,
            _ => throw new GossipException(
                "message-type-unknown",
                $"An event of type {persisted.GetType()} cannot be replayed. Use a registered "
                + "type, a string or a byte array."),
        };
        return new(payload.Data, headers);
    }

    /// <summary>
    /// Reads an event that a topic actor persisted. Members that it lacks were added by a later
    /// version of the actor, and get their default values.
    /// </summary>
    /// <exception cref="GossipException">message-type-unknown, message-unreadable.</exception>
    internal object Read(Payload payload)
    {
        var contentType = ContentTypes.Of(payload);
        if (FindFor(contentType) is not { } type)
        {
            return contentType switch
            {
                ContentTypes.Text => Encoding.UTF8.GetString(payload.Data.Span),
                MediaTypeNames.Application.Octet => payload.Data.ToArray(),
                _ => throw Unknown(contentType),
            };
        }

        return type.TryRead(type.ReadLeniently ?? type.Read, payload.Data, out var error)
            ?? throw error!;
    }

    internal static GossipException Unknown(string? contentType, string advice = "") => new(
        "message-type-unknown",
        contentType is null
            ? $"The message has no content type.{advice}"
            : $"The content type '{contentType}' does not name a registered message type.{advice}");

    private static GossipException NotRegistered(Type declared, Type actual)
    {
        // Nobody can register a type that the compiler has made, as for a collection expression.
        var type = declared.IsInterface && actual.Name.StartsWith('<') ? declared : actual;
        return new(
            "message-type-unknown",
            $"The message type {type} is not registered. Register it with "
            + $"AddMessage<{JsonTypes.NameInCode(type)}>(name), or add it to "
            + "GossipDependencies.Messages.");
    }

    internal string? PartitionKeyOf(object message)
    {
        foreach (var keyOf in _partitionKeys)
        {
            if (keyOf(message) is { } key)
            {
                return key;
            }
        }

        return null;
    }

    private ImmutableArray<KeyValuePair<string, string>> WithPartitionKey(
        ImmutableArray<KeyValuePair<string, string>> headers, object message) =>
        PartitionKeyOf(message) is { } key ? headers.Add(new(Buckets.KeyHeader, key)) : headers;

    private MessageTypes Register(MessageType type)
    {
        var name = type.Name;
        if (!IsName(name))
        {
            throw Invalid(
                name, "is not a valid name. Use ASCII letters, digits, '-', '_' and '.'.");
        }

        if (_byName.GetOrAdd(name, type).Type != type.Type
            || _byType.GetOrAdd(type.Type, type).Headers[0].Value != type.Headers[0].Value)
        {
            throw Invalid(name,
                $"is already used by another type, or {type.Type} has another name.");
        }

        _byContentType.TryAdd(type.Headers[0].Value, _byName[name]);
        return this;

        static ArgumentException Invalid(string name, string problem) =>
            new($"The message type name '{name}' {problem}", nameof(name));
    }

    private MessageType? TypeFor(Type declared, Type actual)
    {
        // The declared type is used if it can write the whole message: readers know its name.
        var type = _byType.GetValueOrDefault(declared);
        return type is not null && WritesWhole(type, actual)
            ? type
            : _byType.GetValueOrDefault(actual) ?? type ?? BaseTypeFor(actual);
    }

    /// <summary>The nearest registered base class that can write the whole message.</summary>
    private MessageType? BaseTypeFor(Type actual)
    {
        for (var next = actual.BaseType; next?.BaseType is not null; next = next.BaseType)
        {
            if (_byType.TryGetValue(next, out var type) && WritesWhole(type, actual))
            {
                return type;
            }
        }

        return null;
    }

    /// <summary>A registered list or array, whose JSON is that of a declared collection interface.
    /// </summary>
    private MessageType? ListTypeFor(Type declared) =>
        declared is { IsInterface: true, GenericTypeArguments: [var item] }
            ? new[] { typeof(List<>).MakeGenericType(item), item.MakeArrayType() }
                .Where(declared.IsAssignableFrom)
                .Select(list => _byType.GetValueOrDefault(list))
                .FirstOrDefault(type => type is { IsJson: true })
            : null;

    private bool WritesWhole(MessageType type, Type actual) =>
        !type.IsJson || !Json.Ignores(type.Type, actual);
}
