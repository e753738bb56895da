namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Keeps publishes under one key from being written twice. The store knows what is durable, this
/// class what is on its way: the first is written, and all calls with its content get its receipts.
/// A call with other content is declined.
/// </summary>
/// <param name="secret">See <see cref="ISigner.DeriveSecret"/>.</param>
internal sealed class PublishDeduplication(Hash secret)
{
    /// <summary>The code of a publish that must be repeated after the recovery of keys.</summary>
    public const string RecoveryNeeded = "recovery-needed";

    /// <summary>Keys on their way, with the later calls that wait for the same receipts.</summary>
    private readonly Dictionary<PublishKey, List<Signal.Publish>> _followers = [];

    /// <summary>
    /// Asks the store for the key, unless a publish under it is on its way: then waits for that.
    /// </summary>
    public void Ask(Signal.Publish publish, PublishKey key, Outbox outbox)
    {
        publish = publish with
        {
            KeyHash = PublishKeyMarks.HashOf(secret, publish.Topic, key),
            Content = publish.AllowsAnyContent
                ? null
                : PublishKeyMarks.ContentOf(publish.Payloads.AsSpan()),
        };

        if (_followers.TryGetValue(key, out var followers))
        {
            followers.Add(publish);
            return;
        }

        _followers.Add(key, []);
        outbox.Add(new Effect.LookUpPublishKey(publish, key));
    }

    /// <summary>True when the publish is new and to be written; else it is answered.</summary>
    public bool IsNew(Signal.PublishKeyLookedUp recalled, Outbox outbox)
    {
        Invariant.Holds(
            _followers.ContainsKey(recalled.Asked.Key!.Value), "no publish waits for this key");
        if (recalled.Published is { } storedPublish)
        {
            Acknowledge(recalled.Asked, storedPublish, outbox);
        }

        return recalled.Published is null;
    }

    /// <summary>Answers every call that came with the key of a durable publish.</summary>
    public void Acknowledge(Signal.Publish publish, StoredPublish storedPublish, Outbox outbox)
    {
        outbox.Add(AnswerTo(publish, storedPublish));
        foreach (var follower in TakeFollowers(publish))
        {
            outbox.Add(AnswerTo(follower, storedPublish));
        }
    }

    /// <summary>Declines a publish to every call with its key; each may try again.</summary>
    public void Decline(Signal.Publish publish, string code, string reason, Outbox outbox)
    {
        outbox.Add(new Effect.Decline(publish.Call, code, reason));
        foreach (var follower in TakeFollowers(publish))
        {
            outbox.Add(new Effect.Decline(follower.Call, code, reason));
        }
    }

    private static Effect AnswerTo(Signal.Publish asked, StoredPublish stored) =>
        asked.Content is null || stored.Content is null || asked.Content == stored.Content
            ? new Effect.Acknowledge(asked.Call, stored.Receipts)
            : new Effect.Decline(asked.Call, "key-conflict",
                "This idempotency key was already used for other content, in entry "
                + $"{stored.Entry}. Nothing was published. Repeat the same messages and headers, "
                + "or use a new key.");

    private List<Signal.Publish> TakeFollowers(Signal.Publish publish)
    {
        if (publish.Key is not { } key)
        {
            return [];
        }

        _followers.Remove(key, out var followers);
        return followers ?? throw new InvariantException(
            "a publish with a key was answered twice, or written without a lookup");
    }
}
