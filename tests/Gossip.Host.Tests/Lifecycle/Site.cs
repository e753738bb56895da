using System.Net;
using System.Net.Sockets;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Mqtt;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>The store, the ports and the log that an instance leaves to its successor.</summary>
/// <param name="database">The shared database, or null for a disk.</param>
internal sealed class Site(string? database) : IDisposable
{
    public const string Application = "shop";

    /// <summary>A topic that the peer has joined from its start.</summary>
    public const string EventTopic = "events";

    public static readonly TimeSpan Deadline = GossipProcess.Deadline;

    /// <summary>Exceeds the deadline, so an ending that needs a timeout fails its cell.</summary>
    public static readonly TimeSpan Never = TimeSpan.FromMinutes(30);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public RecordedLog Log { get; } = new();

    public string Listen { get; } = Ports.FindAddress();

    public string MqttListen { get; } = Ports.FindAddress();

    /// <summary>The address of the peer, once it runs.</summary>
    public string? PeerAddress { get; set; }

    public GossipOptions Options => CommonOptions with
    {
        ApplicationName = Application,
        DataDirectory = PathOf("data"),
        Listen = Listen,
        Bootstrap = database is null && PeerAddress is { } peer ? [peer] : [],
    };

    /// <summary>The peer is another application, so it never takes the instance's seat.</summary>
    public GossipOptions PeerOptions => CommonOptions with
    {
        ApplicationName = "peer",
        AllowInMemory = true,
        Listen = "127.0.0.1:0",
        Topics = [new(EventTopic)],
    };

    /// <summary>The peer has no listener, so a wait for its sessions would only cost time.
    /// </summary>
    public MqttOptions MqttOptions => new()
    {
        Listen = [MqttListen],
        NodeTimeout = Deadline,
        StartTimeout = TimeSpan.FromMilliseconds(100),
    };

    private GossipOptions CommonOptions => new()
    {
        SharedDatabase = database,
        MemberSecretFile = database is null ? EnsureSecret() : null,
        Network = RigDefaults.Network,
        Discovery = new() { Multicast = MulticastMode.Off },
        Times = RigDefaults.Times with { StopTimeout = Never },
    };

    /// <summary>Listens on an address, and fails if something else does.</summary>
    public static TcpListener Occupy(string address)
    {
        var listener = new TcpListener(IPEndPoint.Parse(address));
        listener.Start();
        return listener;
    }

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    /// <summary>A successor's start would not show this, because Akka.Hosting does without a port.
    /// </summary>
    public void AssertPortsAreFree() =>
        Assert.All([Listen, MqttListen], address => Occupy(address).Dispose());

    public void Dispose() => _directory.Delete(recursive: true);

    private string EnsureSecret()
    {
        var path = PathOf("member.secret");
        MemberSecret.CreateIfMissing(path);
        return path;
    }
}
