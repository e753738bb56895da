using System.Text;

namespace Gossip.Actors;

/// <summary>Sends the publishes of a handler inside an inbox to that inbox's transaction.</summary>
public sealed partial class GossipNode
{
    internal AsyncLocal<IAttemptOutbox?> AttemptOutbox { get; } = new();

    /// <summary>
    /// Returns null for a call that goes out at once. That includes the writes of latest values,
    /// because the handler can read them back.
    /// </summary>
    private IAttemptOutbox? FindAttemptOutbox(TopicName topic, PublishOptions? options = null) =>
        topic.IsInMemory || options?.Admit is not null ? null : AttemptOutbox.Value;

    /// <summary>Adds messages that share their options. Returns null if the attempt has ended.
    /// </summary>
    private PublishReceipt[]? TryAddToOutbox<T>(
        IAttemptOutbox outbox, string topic, T[] messages, PublishOptions? options)
        where T : notnull
    {
        options ??= PublishOptions.Default;
        PublishValidator.Check(options, messages.Length);

        // Any instance may publish the row, so a key of this node becomes an id.
        var id = options.MessageId ?? (options.Key is { } key ? IdOfKey(key) : null);
        return outbox.TryAdd(topic, messages.Select((message, index) => (
            OutgoingMessage.Of(message),
            options with { Key = null, MessageId = id is null ? id : BatchIds.IdAt(id, index) })));
    }

    private string IdOfKey(PublishKey key)
    {
        var source = Encoding.UTF8.GetBytes($"{Did}\n{key}");
        return $"key-{Hash.Of("gossip/outbox-key/1", source).Prefix:x32}";
    }
}
