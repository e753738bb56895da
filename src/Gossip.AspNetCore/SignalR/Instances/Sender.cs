using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>What the <see cref="Inbox"/> knows of one run of another instance.</summary>
internal sealed class Sender(long run, string node)
{
    public long Run => run;

    /// <summary>The DID of its node.</summary>
    public string Node => node;

    public SenderClock Clock { get; } = new();

    public MessageParts Parts { get; } = new();

    public SenderState State { get; set; }

    /// <summary>Whether its goodbye was among the held messages.</summary>
    public bool HasSaidGoodbye { get; set; }

    public TimeSpan HeardAt { get; set; }

    /// <summary>When the <see cref="Roster"/> last saw the connection to its node end.</summary>
    public TimeSpan? DisconnectedAt { get; set; }

    /// <summary>How many of its counted messages were handled, or are known to be lost.</summary>
    public long Count { get; set; }

    /// <summary>The messages that wait for the answer to a probe; null if none do.</summary>
    public HeldMessages? Held { get; set; }
}

internal enum SenderState
{
    /// <summary>It has not answered a probe, so it may have ended long ago.</summary>
    Unconfirmed,
    Running,

    /// <summary>It has been silent for too long, and may still have clients.</summary>
    Lost,

    /// <summary>It has said goodbye, or its node has started another run.</summary>
    Ended,
}

/// <summary>Messages of one sender whose age is not certain yet.</summary>
internal sealed class HeldMessages(TimeSpan since)
{
    public TimeSpan Since { get; } = since;

    /// <summary>Answers to earlier probes do not count.</summary>
    public TimeSpan ProbedFrom { get; set; } = since;

    public int SlowAnswers { get; set; }

    public List<(SenderEnvelope Envelope, BackplaneMessage Message)> Messages { get; } = [];

    public long Bytes { get; set; }
}
