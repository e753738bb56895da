using System.Collections.Immutable;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>A registered message type, with its serializer.</summary>
internal sealed record MessageType(
    Type Type, string Name, string MediaType, Func<object, ReadOnlyMemory<byte>> Write,
    Func<ReadOnlyMemory<byte>, object?> Read)
{
    /// <summary>The headers of its payloads, which are only the content type.</summary>
    public ImmutableArray<KeyValuePair<string, string>> Headers { get; } =
        [new(MessageTypes.ContentType, $"{MediaType}; type={Name}")];

    /// <inheritdoc cref="JsonMessageReader{T}.ReadLeniently"/>
    public Func<ReadOnlyMemory<byte>, object?>? ReadLeniently { get; init; }

    /// <inheritdoc cref="JsonMessageReader{T}.ReadIncomplete"/>
    public Func<ReadOnlyMemory<byte>, object?>? ReadIncomplete { get; init; }

    public bool IsJson => ReadLeniently is not null;

    /// <summary>Calls one of the readers; returns null and the reason if it fails.</summary>
    /// <exception cref="OutOfMemoryException">It says nothing about the message.</exception>
    public object? TryRead(
        Func<ReadOnlyMemory<byte>, object?> read, ReadOnlyMemory<byte> data,
        out GossipException? error)
    {
        try
        {
            var message = read(data);
            error = message is null ? Unreadable("The serializer returned null.", null) : null;
            return message;
        }
#pragma warning disable CA1031 // Not swallowed: whoever reads decides what becomes of it.
        catch (Exception e) when (e is not OutOfMemoryException)
#pragma warning restore CA1031
        {
            error = Unreadable(e.Message, e);
            return null;
        }
    }

    private GossipException Unreadable(string reason, Exception? inner) =>
        new("message-unreadable", $"The message is not a valid {Type.Name}: {reason}", inner);
}
