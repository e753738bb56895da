using dotnet_etcd;
using Gossip.Benchmarks.Cluster;
using Grpc.Core;

namespace Gossip.Benchmarks.Peers;

/// <summary>Starts an etcd cluster on loopback, without TLS.</summary>
internal static class EtcdServers
{
    private const int Count = 3;

    /// <summary>Returns a client of the leader, which saves a hop.</summary>
    public static async Task<EtcdClient> StartAsync(NodeCluster cluster)
    {
        Brokers.Require("etcd", "Install Debian's etcd-server");
        string[] urls = [.. Brokers.FreePorts(2 * Count).Select(p => $"http://127.0.0.1:{p}")];
        var (clientUrls, peerUrls) = (urls[..Count], urls[Count..]);
        var members = string.Join(',', peerUrls.Select((url, i) => $"etcd{i}={url}"));
        for (var i = 0; i < Count; i++)
        {
            var path = Path.Combine(cluster.Folder, $"etcd{i}");
            Brokers.Start(cluster, [
                "etcd", "--name", $"etcd{i}", "--data-dir", path, "--initial-cluster", members,
                "--listen-client-urls", clientUrls[i], "--advertise-client-urls", clientUrls[i],
                "--listen-peer-urls", peerUrls[i], "--initial-advertise-peer-urls", peerUrls[i],
                "--logger", "zap", "--log-outputs", $"{path}.log",
            ]);
        }

        await Brokers.LoggedAsync(cluster, "serving client traffic", Count);
        foreach (var url in clientUrls)
        {
            var client = new EtcdClient(url, configureChannelOptions: channel =>
                channel.Credentials = ChannelCredentials.Insecure);
            var status = await client.StatusAsync(new());
            if (status.Leader == status.Header.MemberId)
            {
                return client;
            }

            client.Dispose();
        }

        throw new BenchmarkException("No member of etcd is the leader.");
    }
}
