using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Upgrade;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>A process of the <c>gossip</c> command, with a worker that uses its HTTP API.</summary>
internal sealed class CommandInstance(Site site) : Instance
{
    private const string GroupPath = $"/topics/{Work.OrderTopic}/groups/{Work.Group}";

    private readonly CapturedLog _log = new();
    private readonly CancellationTokenSource _ended = new();
    private GossipProcess? _process;
    private Task _worker = Task.CompletedTask;

    public override bool WaitsForHandlers => false;

    public override async Task StartAsync()
    {
        _process = await GossipProcess.StartReadyAsync(_log, await ConfigureAsync());
        _worker = WorkAsync();
    }

    /// <summary>The MQTT listener starts last, so everything else has to be released.</summary>
    public override async Task FailToStartAsync(Func<Task> useNode)
    {
        using var occupant = Site.Occupy(site.MqttListen);
        var (code, output, error) = await GossipProcess.RunAsync(await ConfigureAsync());
        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("address-unusable", output + error, StringComparison.Ordinal);
        CopyLog(error.Split('\n'));
    }

    public override async Task PublishAsync(string topic, string text)
    {
        using var content = new StringContent(text);
        await PostAsync($"/topics/{topic}/entries", content);
    }

    public override async Task EndAsync()
    {
        var code = await _process!.TerminateAsync();
        await _ended.CancelAsync();
        CopyLog(_log.LinesWith(""));
        Assert.Equal(ExitCode.Done, code);
    }

    protected override async Task CleanUpAsync()
    {
        using (_log)
        using (_ended)
        {
            await _ended.CancelAsync();
            _process?.Dispose();
            await _worker;
        }
    }

    private async Task<string[]> ConfigureAsync()
    {
        var options = site.Options;
        var file = site.PathOf("node.conf");
        await File.WriteAllTextAsync(file, $$"""
            gossip {
              shared-database = {{JsonSerializer.Serialize(options.SharedDatabase)}}
              member-secret-file = {{JsonSerializer.Serialize(options.MemberSecretFile)}}
              bootstrap = {{JsonSerializer.Serialize(options.Bootstrap)}}
              application-name = {{options.ApplicationName}}
              discovery.multicast = off
              mqtt.start-timeout = {{(int)site.MqttOptions.StartTimeout.TotalMilliseconds}} ms
            }
            """);
        return
        [
            "seed", "--json", "--config", file, "--data", options.DataDirectory!,
            "--listen", site.Listen, "--api", "127.0.0.1:0", "--mqtt", site.MqttListen,
            "--topic", Work.OrderTopic, "--topic", Site.EventTopic,
        ];
    }

    private void CopyLog(IEnumerable<string> lines)
    {
        foreach (var line in lines.Where(line => line.StartsWith('{')))
        {
            var record = JsonNode.Parse(line)!;
            if ((string?)record["LogLevel"] is { } level)
            {
                site.Log.Add(Enum.Parse<LogLevel>(level), (string)record["Category"]!, line);
            }
        }
    }

    /// <summary>Handles orders, and fails when the node has ended.</summary>
    private async Task WorkAsync()
    {
        while (true)
        {
            using var fetch = JsonContent.Create(new { max = 1, ackTimeoutSeconds = 300 });
            var fetched = await PostAsync($"{GroupPath}/fetch", fetch);
            foreach (var message in fetched["messages"]!.AsArray())
            {
                var order = (string)message!["data"]!;
                await Work.RunOrderAsync(order, _ended.Token);
                using var tokens = JsonContent.Create(new { tokens = new[] { message["token"] } });
                await PostAsync($"{GroupPath}/acknowledge", tokens);
                Work.FinishedOrders.Enqueue(order);
            }
        }
    }

    private async Task<JsonNode> PostAsync(string path, HttpContent content)
    {
        using var http = new HttpClient { Timeout = Site.Deadline };
        using var response = await http.PostAsync(_process!.Api + path, content, _ended.Token);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonNode.Parse(text)!;
    }
}
