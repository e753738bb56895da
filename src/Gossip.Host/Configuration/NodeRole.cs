using Gossip.Actors;

namespace Gossip.Host.Configuration;

/// <summary>
/// Role of a node, with its default settings. A seed is a member whose address is known, so that
/// others bootstrap from it.
/// </summary>
internal sealed record NodeRole(string Name, string Description, GossipOptions Options, string Api)
{
    /// <summary>
    /// HOCON layer over reference.conf, with the settings in which this role differs from it.
    /// </summary>
    public string Layer
    {
        get
        {
            var own = new Settings(Options, Api);
            return string.Join('\n', Schema.Keys
                .Where(key => key.Show(own) != key.Show(Defaults))
                .Select(key => $"{key.Path} = {key.Show(own)}"));
        }
    }

    /// <summary>The origin that the settings of <see cref="Layer"/> show.</summary>
    public string LayerName => $"gossip {Name}";

    private static readonly Settings Defaults = new(new(), "127.0.0.1:7780");

    private const string SeedAddress = "127.0.0.1:7700";

    public static readonly NodeRole Seed = new(
        "seed",
        "Runs a node that other nodes connect to first.",
        new() { Listen = SeedAddress, DataDirectory = "./gossip-data/seed" },
        "127.0.0.1:7780");

    public static readonly NodeRole Member = new(
        "member",
        "Runs a node that connects to a seed.",
        new()
        {
            Listen = "127.0.0.1:0",
            DataDirectory = "./gossip-data/member",
            Bootstrap = [SeedAddress],
        },
        "127.0.0.1:7781");

    public static bool IsLayer(string origin) =>
        origin == Seed.LayerName || origin == Member.LayerName;
}
