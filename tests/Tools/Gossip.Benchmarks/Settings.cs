namespace Gossip.Benchmarks;

/// <summary>What is measured, how long and how big?</summary>
internal sealed record Settings
{
    public required int Nodes { get; init; }

    /// <summary>How long the measured part publishes.</summary>
    public required double Seconds { get; init; }

    /// <summary>
    /// How long the same work runs before: the first payloads are cold (JIT), and shown apart.
    /// </summary>
    public double WarmUpSeconds => WarmUp ?? 10;

    /// <summary>Null leaves it to the case.</summary>
    public required double? WarmUp { get; init; }

    public required int Repetitions { get; init; }

    /// <summary>Bytes of a payload.</summary>
    public required int Size { get; init; }

    /// <summary>Payloads a second, where a case has a rate.</summary>
    public required int Rate { get; init; }

    /// <summary>The rate of a shaped link in each direction, in kbit/s.</summary>
    public required int Kilobits { get; init; }

    /// <summary>The round trip of a shaped link.</summary>
    public required TimeSpan RoundTrip { get; init; }

    /// <summary>Payloads or entries; null leaves it to the case.</summary>
    public required int? Count { get; init; }

    /// <summary>
    /// Publish calls of one node that wait for their answer at once; null leaves it to the case.
    /// </summary>
    public required int? Concurrency { get; init; }

    /// <summary>The number of MQTT clients; null leaves it to the case.</summary>
    public int? Clients { get; init; }

    /// <summary>The number of sites of the fleet that ages.</summary>
    public int Sites { get; init; }

    /// <summary>The time that is added to every flush of a file.</summary>
    public TimeSpan FlushDelay { get; init; }

    /// <summary>The size of the large topic.</summary>
    public double Gigabytes { get; init; }

    /// <summary>The parts of a case that run; if there are none, all of them do.</summary>
    public string[] Only { get; init; } = [];

    /// <summary>The folders of other builds of the gossip program.</summary>
    public string[] Builds { get; init; } = [];

    /// <summary>Each payload in an entry of its own: the next call waits for the last.</summary>
    public required bool IsOneByOne { get; init; }

    /// <summary>Whether catch-up compares topics that were written in different ways.</summary>
    public bool ComparesHistories { get; init; }

    /// <summary>How often each key of a latest-value topic is written.</summary>
    public int WritesPerKey { get; init; }

    /// <summary>How long a latest-value topic keeps covered entries and deletions.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>The number of nodes that publish.</summary>
    public required int Publishers { get; init; }

    /// <summary>The number of topics, which get the payloads in turn.</summary>
    public required int Topics { get; init; }

    /// <summary>Says where CPU and bytes go.</summary>
    public required bool IsProfiled { get; init; }

    public required IReadOnlyList<string> Against { get; init; }

    /// <summary>Where nodes keep their data; each run makes a folder of its own there.</summary>
    public required string Directory { get; init; }
}
