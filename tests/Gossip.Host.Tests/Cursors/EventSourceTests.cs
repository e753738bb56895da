using System.Text.Json.Nodes;
using Gossip.Host.Tests.Dashboard;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Playwright;

namespace Gossip.Host.Tests.Cursors;

/// <summary>A browser that reads a topic through a load balancer, with real processes.</summary>
[Slow]
public sealed class EventSourceTests(Browser browser) : IClassFixture<Browser>, IDisposable
{
    private const string Script = """
        () => {
          window.starts = 0;
          window.got = [];
          const source = new EventSource('/topics/news/stream?cursor=&after=now');
          source.addEventListener('start', () => window.starts++);
          source.addEventListener('payload', (event) => window.got.push(event.data));
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-nginx-").FullName;
    private readonly List<GossipProcess> _nodes = [];
    private readonly HttpClient _http = new() { Timeout = GossipProcess.Deadline };
    private int _replies;

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [NginxFact]
    public async Task It_gets_every_message_once_in_causal_order_while_nodes_are_killed_in_turn()
    {
        for (var i = 0; i < 3; i++)
        {
            _nodes.Add(await StartAsync(i, Ports.FindAddress(), Ports.FindAddress()));
        }

        using var nginx = await Nginx.StartAsync(_folder, _nodes.Select(node => node.Api));
        var page = await browser.OpenAsync(nginx.Address);
        await page.EvaluateAsync(Script);
        await UntilAsync(page, "starts >= 1");

        // nginx takes the nodes in turn, so each is killed while it serves the stream.
        for (var i = 0; i < 3; i++)
        {
            var (dying, others) = (_nodes[i], _nodes.Where((_, k) => k != i).ToArray());
            await PublishAsync([.. _nodes]);
            var load = PublishAsync(others);
            await dying.KillAsync();
            await load;
            await UntilAsync(page, $"starts >= {i + 2}");
            await PublishAsync(others);
            if (i < 2)
            {
                _nodes[i] = await StartAsync(i, dying.Listen, new Uri(dying.Api).Authority);
                dying.Dispose();
            }
        }

        const int Published = 3 * (3 + 2 + 2) * 11;
        await UntilAsync(page, $"got.length >= {Published}");
        var got = (await page.EvaluateAsync<string[]>("got"))
            .Select(e => JsonNode.Parse(e)!).ToList();
        var texts = got.Select(item => (string)item["data"]!).ToList();
        Assert.Equal((Published, Published), (texts.Count, texts.Distinct().Count()));
        Assert.Equal(
            Enumerable.Range(1, _replies).Select(i => $"reply {i}."),
            texts.Where(text => text.StartsWith("reply", StringComparison.Ordinal)));
        Assert.All(
            got.GroupBy(item => (string)item["log"]!, e => ((long)e["seq"]!, (int)e["index"]!)),
            log => Assert.Equal(log.Order(), log));
    }

    private static Task UntilAsync(IPage page, string condition) => Cluster.UntilAsync(
        () => page.EvaluateAsync<bool>(condition), () => $"the page lacks {condition}");

    private Task<GossipProcess> StartAsync(int number, string listen, string api) =>
        GossipProcess.StartReadyAsync(
        [
            "seed", "--json", "--data", Path.Combine(_folder, $"{number}"), "--listen", listen,
            "--api", api, "--topic", "news",
            .. _nodes.Where((_, k) => k != number)
                .SelectMany(node => new[] { "--bootstrap", node.Listen }),
        ]);

    /// <summary>
    /// Publishes ten messages on each node at the same time, so that the nodes' orders differ, and
    /// on each a reply to the last reply, once that node has it.
    /// </summary>
    private async Task PublishAsync(GossipProcess[] nodes)
    {
        var round = _replies;
        var concurrent = Task.WhenAll(nodes.SelectMany(
            node => Enumerable.Range(0, 10),
            (node, i) => PostAsync(node, $"{node.Did} {round} {i}")));
        foreach (var node in nodes)
        {
            await Cluster.UntilAsync(
                async () => _replies == 0
                    || (await _http.GetStringAsync($"{node.Api}/topics/news/entries?last=1000"))
                        .Contains($"reply {_replies}.", StringComparison.Ordinal),
                () => $"{node.Api} lacks reply {_replies}");
            await PostAsync(node, $"reply {++_replies}.");
        }

        await concurrent;
    }

    /// <summary>Waits for a peer, so that no kill takes the only copy.</summary>
    private async Task PostAsync(GossipProcess node, string text)
    {
        using var body = new StringContent(text);
        using var response =
            await _http.PostAsync($"{node.Api}/topics/news/entries?acks=peers(1)", body);
        response.EnsureSuccessStatusCode();
    }
}
