namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>What one instance tells the others.</summary>
internal abstract record BackplaneMessage;

/// <summary>Shows that the sender runs, and reveals a loss of its latest messages.</summary>
internal sealed record Heartbeat : BackplaneMessage;

/// <summary>The sender has no clients any more, and nobody should wait for it.</summary>
internal sealed record Goodbye : BackplaneMessage;

/// <summary>Asks one run for a reading of its monotonic clock.</summary>
internal sealed record Probe(long Run) : BackplaneMessage;

/// <summary>Answers the probe that a run has sent at a time of its own clock.</summary>
internal sealed record ProbeAnswer(long Run, TimeSpan ProbedAt) : BackplaneMessage;

/// <summary>A message for clients.</summary>
internal sealed record Delivery(string Hub, Audience Audience, HubPayload Message)
    : BackplaneMessage;

/// <summary>A call for the instance that has a connection. Every instance replies.</summary>
internal sealed record Request(string Id, CallKind Kind, string Hub, string ConnectionId)
    : BackplaneMessage
{
    public string Group { get; init; } = "";

    public HubPayload Message { get; init; } = HubPayload.None;
}

internal sealed record Reply(string Id, ReplyKind Kind) : BackplaneMessage
{
    public string Error { get; init; } = "";

    public HubPayload Result { get; init; } = HubPayload.None;

    /// <summary>The other runs that may have clients, as far as the sender knows.</summary>
    public long[] OtherRuns { get; init; } = [];

    /// <summary>Whether the sender has started so recently that it may not know all of them.
    /// </summary>
    public bool MayLackInstances { get; init; }
}

/// <summary>The caller no longer waits for a client's result.</summary>
internal sealed record Cancellation(string Id) : BackplaneMessage;

/// <summary>A piece of an encoded message. See <see cref="MessageParts"/>.</summary>
internal sealed record Part(int Offset, int TotalBytes, ReadOnlyMemory<byte> Bytes)
    : BackplaneMessage;

/// <summary>
/// Asks one run to give an audience the time to read so many bytes. Any instance on which a client
/// of that audience keeps up objects to this with a report of zero bytes.
/// </summary>
internal sealed record PaceReport(long Run, string Hub, Audience Audience, int PauseBytes)
    : BackplaneMessage
{
    public bool IsKeepingUp => PauseBytes == 0;
}

/// <summary>A message of a later release, which is counted but has no effect.</summary>
internal sealed record UnknownMessage : BackplaneMessage;

internal enum CallKind : byte
{
    /// <summary>Has no effect. A reply shows that all earlier messages were handled.</summary>
    Flush = 0,
    AddToGroup = 1,
    RemoveFromGroup = 2,
    Invoke = 3,
}

internal enum ReplyKind : byte
{
    NotHere = 0,
    Done = 1,

    /// <summary>The client is being invoked, and a result or an error follows.</summary>
    Accepted = 2,
    Result = 3,
    Error = 4,
}
