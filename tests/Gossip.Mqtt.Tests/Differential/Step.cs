namespace Gossip.Mqtt.Tests.Differential;

/// <summary>How far a client takes the exchange of a message that it publishes.</summary>
internal enum Progress
{
    Finished,

    /// <summary>It sends PUBREL, and does not wait for PUBCOMP.</summary>
    Released,

    /// <summary>It waits for PUBREC, and sends no PUBREL.</summary>
    Recorded,

    /// <summary>It sends PUBLISH, and waits for nothing.</summary>
    Sent,
}

/// <summary>The answers that a client does not send until its connection ends.</summary>
internal enum Withheld
{
    Nothing,
    PubComp,
    Everything,
}

/// <summary>The way in which a client ends its connection.</summary>
internal enum Ending
{
    Disconnect,
    DisconnectAndReset,
    DisconnectWithWill,
    Close,
    Reset,
}

/// <summary>A message. No two messages of a script have the same name and text.</summary>
internal sealed record Note(string Name, string Text, int Qos, bool Retain)
{
    /// <summary>The limit of all brokers.</summary>
    public const int PayloadBytesMax = 1000;

    /// <summary>The size to which its text is padded.</summary>
    public int Bytes { get; init; }

    public bool IsOversized => Bytes > PayloadBytesMax;

    public override string ToString() => $"{Name}='{Text}' q{Qos}{(Retain ? " retain" : "")}"
        + (IsOversized ? $" in {Bytes} bytes" : "");
}

/// <summary>Something that one client does.</summary>
internal abstract record Step
{
    /// <summary>Connects, which is a takeover if the client is still connected.</summary>
    public sealed record Connect(int Node, bool IsClean, bool IsPersistent, Note? Will) : Step
    {
        /// <summary>A message with QoS 0 that is sent without waiting for CONNACK.</summary>
        public Note? Early { get; init; }
    }

    /// <summary>A race, in which two connections resume the session at the same time.</summary>
    public sealed record ConnectTwice : Step;

    public sealed record Subscribe(string Filter, int Qos) : Step;

    public sealed record Unsubscribe(string Filter) : Step;

    public sealed record Publish(Note Note, Progress Until) : Step;

    /// <summary>Waits for everything that is due to the client.</summary>
    public sealed record Receive : Step;

    public sealed record Withhold(Withheld Answers) : Step;

    /// <summary>Ends the connection. A client that returns does not wait for the broker.</summary>
    public sealed record Leave(Ending Ending, bool Returns) : Step;
}

/// <summary>A part of a script. Its effects reach all nodes before the next one begins.</summary>
internal abstract record Turn
{
    /// <summary>The steps of one client, with no wait for replication between them.</summary>
    public sealed record Solo(string Client, Step[] Steps) : Turn
    {
        public override string ToString() =>
            $"{Client}:{string.Concat(Steps.Select(step => $"\n      {step}"))}";
    }

    /// <summary>
    /// For each message, a script connects under the same id, publishes and disconnects, without
    /// waiting for anything.
    /// </summary>
    public sealed record Burst(bool IsVersion5, (int Node, Note Note)[] Notes) : Turn
    {
        public override string ToString() => $"burst: {string.Join(' ', Notes)}";
    }

    /// <summary>Several clients publish to one name at the same time.</summary>
    public sealed record Race((string Client, Note Note)[] Notes) : Turn
    {
        public override string ToString() => $"race: {string.Join(' ', Notes)}";
    }
}

/// <summary>What some clients do. A seed determines it, whichever broker it runs against.</summary>
internal sealed record Script(int Seed, (string Id, bool IsVersion5)[] Clients, Turn[] Turns)
{
    public override string ToString() => string.Join('\n', [
        string.Join(", ", Clients.Select(c => $"{c.Id} uses {(c.IsVersion5 ? "5" : "3.1.1")}")),
        .. Turns.Select((turn, index) => $"{index,2}. {turn}")]);
}
