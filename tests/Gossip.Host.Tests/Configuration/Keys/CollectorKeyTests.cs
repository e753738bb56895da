using System.Net;
using System.Net.Sockets;
using Gossip.Host.Node;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>The one key whose effect cannot be observed beside other tests.</summary>
[Row("F1")]
[Collection(ListensToProcess.Name)]
public sealed class CollectorKeyTests : IDisposable
{
    public const string Key = "gossip.collector";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-keys-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_key_starts_an_export()
    {
        using var nobody = new Socket(AddressFamily.InterNetwork, SocketType.Stream, default);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        Assert.True(Exports($"{Key} = \"http://{nobody.LocalEndPoint}\""));
        Assert.False(Exports(""));
    }

    private bool Exports(string line)
    {
        using var export = TelemetryExport.Start(
            KeyBehaviourTests.Load(_folder, line).Collector, TimeSpan.Zero,
            NullLoggerFactory.Instance, TimeProvider.System);
        return export is not null;
    }
}
