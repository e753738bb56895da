using System.Runtime.InteropServices;

namespace Gossip.Actors.Features.Requests;

/// <summary>A message that a <see cref="RequestChannel"/> has received.</summary>
internal sealed class ChannelMessage(
    RequestChannel channel, Envelope envelope, Payload wrapped, Did author, long time)
{
    public RequestChannel Channel => channel;

    public Envelope Envelope => envelope;

    public Payload Content => field ??= Envelope.ContentOf(wrapped);

    public Did Author => author;

    /// <summary>The route on which it came and is answered; null for the memory topic.</summary>
    public IDirectRoute? Route { get; init; }

    /// <summary>Its entry in the memory topic; null for a direct message.</summary>
    public EntryId? Entry { get; init; }

    public int Index { get; init; }

    public string Id => MessageOrigin.IdOf(Entry ?? DeriveId(), Index);

    /// <summary>The approximate bytes of its content and its headers.</summary>
    public int Size =>
        wrapped.Data.Length + wrapped.Headers.Sum(h => h.Key.Length + h.Value.Length);

    public ChannelMessage CopyFor(IDirectRoute route) =>
        new(channel, envelope, wrapped, author, time) { Route = route };

    /// <summary>Deserializes the content, as a message of the topic that the application named.
    /// </summary>
    /// <param name="types">The registered types.</param>
    /// <param name="title">Names the message at the start of a sentence.</param>
    /// <param name="deadline">When a request times out.</param>
    /// <exception cref="GossipException">message-unreadable.</exception>
    public Message<T> Read<T>(MessageTypes types, string title, DateTimeOffset? deadline = null)
        where T : notnull
    {
        if (new MessageReader<T>(types).ReadValue(Content, out var reason) is not T value)
        {
            var cause = reason?.Message ?? $"Its type is '{MessageTypes.NameOf(Content)}'.";
            throw new GossipException(
                GossipErrorCodes.MessageUnreadable,
                $"{title} cannot be read as {typeof(T).Name}. {cause}", reason);
        }

        var origin = new MessageOrigin
        {
            Topic = channel.Topic.Name.Value,
            Entry = Entry ?? DeriveId(),
            Author = Author,
            Time = MessageOrigin.TimeOf(time),
        };
        return new(value, origin, Index, Content.Headers) { ExpiresAt = deadline };
    }

    /// <summary>It covers the author, so that no node can produce the id of another's message.
    /// </summary>
    private EntryId DeriveId()
    {
        ReadOnlySpan<ulong> numbers = [envelope.From, envelope.To, unchecked((ulong)envelope.Call)];
        return new(Hash.Of("gossip/request/1", [.. author.Key, .. MemoryMarshal.AsBytes(numbers)]));
    }
}
