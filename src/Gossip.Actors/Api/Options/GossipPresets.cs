namespace Gossip.Actors.Api.Options;

/// <summary>
/// The values of the presets. hocon/high-throughput.conf and hocon/low-resource.conf explain
/// theirs, and a test checks that both say the same.
/// </summary>
internal static class GossipPresets
{
    private const int KiB = 1024;
    private const int MiB = 1024 * KiB;

    /// <summary>After a restart of the hub, all sites connect within a few seconds.</summary>
    public static readonly TimeSpan FleetHandshakeTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The hub pushes to every site, so rounds only repair what a push missed.</summary>
    public static readonly TimeSpan SiteRoundInterval = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Makes room for 1,000 sites with two nodes each, which may all reconnect through one proxy
    /// before their old connections have timed out.
    /// </summary>
    public static GossipLimitOptions ForHub(GossipLimitOptions sizes) => sizes with
    {
        ConnectionsMax = 8192,
        ConnectionsPerAddressMax = 4096,
        HandshakesMax = 2048,
        MailboxMax = 65_536,
        MetricSeriesMax = 1900,
    };

    public static GossipOptions HighThroughput() => new()
    {
        Times = new() { HeadsInterval = TimeSpan.FromMilliseconds(50) },
        AntiEntropy = new() { Fanout = GossipAntiEntropyOptions.AdaptiveFanout },
        Sizes = new()
        {
            FrameBytesMax = 8 * MiB,
            PageBytesMax = 4 * MiB,
            PageEntriesMax = 32_768,
            CreditBytes = 32 * MiB,
            SendQueueBytesMax = 32 * MiB,
            ReceivedBytesMax = 256 * MiB,
            MailboxMax = 65_536,
            PublishesMax = 65_536,
        },
        Rates = new()
        {
            PeerBytes = 1024 * MiB,
            PeerFrames = 50_000,
            PeerEntries = 100_000,
            PeerVerifications = 50_000,
            Verifications = 200_000,
        },
    };

    public static GossipOptions LowResource() => new()
    {
        Times = new()
        {
            RoundInterval = TimeSpan.FromSeconds(5),
            RoundTimeout = TimeSpan.FromSeconds(30),
            HeadsInterval = TimeSpan.FromMilliseconds(200),
            PingInterval = TimeSpan.FromSeconds(15),
            IdleTimeout = TimeSpan.FromSeconds(60),
            PullTimeout = TimeSpan.FromSeconds(15),
        },
        AntiEntropy = new() { Partners = "least-recent" },
        Sizes = new()
        {
            PageBytesMax = 128 * KiB,
            PageEntriesMax = 512,
            CreditBytes = MiB,
            SendQueueBytesMax = MiB,
            SendBurstBytesMax = 0,
            ReceivedBytesMax = 8 * MiB,
            ConnectionsMax = 32,
            HandshakesMax = 32,
            MailboxMax = 1024,
            TopicsPerPeerMax = 256,
            PublishesMax = 256,
        },
        Compression = Compression.All,
        Rates = new()
        {
            PeerFrames = 1000,
            PeerBytes = 8 * MiB,
            PeerEntries = 2000,
            PeerVerifications = 1000,
            Verifications = 3000,
            PeerRows = 10_000,
            PeerPulls = 100,
        },
    };
}
