using System.Diagnostics;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>Runs the consumers in samples/ against a node that requires a token.</summary>
[Slow]
public sealed class SampleConsumerTests : IDisposable
{
    private static readonly TopicName Topic = new("eu/orders");

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-samples-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ShellFact("python3 -V")]
    public Task The_Python_consumer_acknowledges_and_resumes() =>
        CheckAsync("python3", "consumer.py");

    [ShellFact("node -e 'fetch'")]
    public Task The_JavaScript_consumer_acknowledges_and_resumes() =>
        CheckAsync("node", "consumer.mjs");

    private async Task CheckAsync(string program, string sample)
    {
        var (file, tokens) = ApiRig.Tokens(_folder);
        await using var rig = await ApiRig.StartAsync(new() { Tokens = file });
        await rig.Node.JoinPublicAsync(Topic, default);

        // The output is read as Latin-1, in which each byte is one character.
        await ConsumeAsync("caf\u00C3\u00A9: \u00E2\u0080\u00A8", "", "\u00FF is not UTF-8");
        await ConsumeAsync("after the restart");

        using var refused = Start("wrong");
        var error = await refused.StandardError.ReadToEndAsync().WaitAsync(GossipProcess.Deadline);
        Assert.Contains("token-unknown", error, StringComparison.Ordinal);

        async Task ConsumeAsync(params string[] messages)
        {
            using var consumer = Start(tokens["read"]);
            try
            {
                var payloads = messages.Select(text => new Payload(Encoding.Latin1.GetBytes(text)));
                await rig.Node.PublishAsync(Topic, [.. payloads], new PublishOptions(), default);
                foreach (var message in messages)
                {
                    Assert.Equal(message, await consumer.StandardOutput.ReadLineAsync()
                        .WaitAsync(GossipProcess.Deadline));
                }

                await Cluster.UntilAsync(
                    async () => await rig.Node.SubscriptionsAsync(Topic, default)
                        is [{ Name: "my billing", Lag: 0 }],
                    () => "The messages were not acknowledged.");
            }
            finally
            {
                consumer.Kill(entireProcessTree: true);
            }
        }

        Process Start(string token) => Process.Start(new ProcessStartInfo(
            program,
            [Path.Combine(SourceTree.Samples, sample), rig.Server.Address, $"{Topic}",
                "my billing"])
        {
            Environment = { ["GOSSIP_TOKEN"] = token },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.Latin1,
        })!;
    }
}
