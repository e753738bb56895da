using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Stands in for a node of release 228347b by replaying its first frame.</summary>
internal sealed class RecordedPeer : IDisposable
{
    /// <summary>The hello with which that release begins a connection.</summary>
    public const string Hello = "228347b-hello.hex";

    /// <summary>The goodbye that it sends instead to a peer that it has banned.</summary>
    public const string Banned = "228347b-banned.hex";

    private readonly P256Signer _keys = P256Signer.Generate();

    public RecordedPeer() => Transport = new(_keys, RigDefaults.Times, new(), TimeProvider.System);

    public Did Did => _keys.Self;

    public TcpTransport Transport { get; }

    public static string PathOf(string recording) =>
        Path.Combine(SourceTree.Root, "tests/Gossip.Host.Tests/Upgrade/Recorded", recording);

    /// <summary>
    /// Sends a recorded frame and closes the connection after the answer, as that release does.
    /// </summary>
    /// <returns>The other side's first frame, or null if it sent none.</returns>
    public static async Task<ReadOnlyMemory<byte>?> ReplayAsync(
        IConnection connection, string recording)
    {
        await using (connection)
        {
            var frame = Convert.FromHexString(
                (await File.ReadAllTextAsync(PathOf(recording))).Trim());
            await connection.SendAsync([frame], default);
            return await connection.ReceiveAsync(default);
        }
    }

    public void Dispose() => _keys.Dispose();
}
