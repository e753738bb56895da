using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Node;

/// <summary>
/// The first hour of somebody new, as the manual has it: run two nodes, publish, attach an actor;
/// then something breaks, and the commands say what, and how to mend it.
/// </summary>
[Slow]
public sealed class NewcomerTests : IDisposable
{
    private static readonly string Readme = SourceTree.Read("README.md");
    private static readonly string Tutorial = SourceTree.Read("docs/getting-started.md");

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-newcomer-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Row("F11")]
    [Row("F12")]
    [Row("G7")]
    public async Task Two_nodes_an_actor_a_cut_and_its_mending()
    {
        using var seed = await StartAsync("gossip seed");
        using var member =
            await StartAsync("gossip member", "--topic", "news", "--bootstrap", seed.Listen);
        Assert.Contains("echo 'hello' | gossip publish news", Tutorial, StringComparison.Ordinal);
        await PublishAsync(seed, "hello");
        var (_, read, _) = await GossipProcess.RunAsync(
            "tail", "news", "--count", "1", "--api", member.Api);
        Assert.Equal("hello\n", read);
        await UntilAsync(async () => await RootAsync(seed) == await RootAsync(member));

        await GreetAsync(seed);

        await GossipProcess.RunAsync("peers", "block", member.Did, "--api", seed.Api);
        var entry = await PublishAsync(seed, "are you there?");
        string[] question = ["diagnose", "--entry", entry, "--to", member.Did, "--api", seed.Api];
        var (code, answer, _) = await GossipProcess.RunAsync(question);
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("\nP12 ", answer, StringComparison.Ordinal);

        var advice = answer.Split("gossip ", 2)[1].Split('\n')[0];
        Assert.Equal(ExitCode.Done, (await GossipProcess.RunAsync(advice.Split(' '))).Code);
        (code, answer, _) = await GossipProcess.RunAsync([.. question, "--wait", "60"]);
        Assert.True(code == ExitCode.Done, answer);
        await UntilAsync(async () => await RootAsync(seed) == await RootAsync(member));
    }

    /// <summary>The application and its topic actor, until that has written what was published.
    /// </summary>
    private async Task GreetAsync(GossipProcess seed)
    {
        var shown = SourceTree.Read("tests/Gossip.Host.Tests/Node/NewcomerTests.cs");
        Assert.Contains(
            Readme.Split("sealed class Printer")[1].Split("\n```")[0],
            shown,
            StringComparison.Ordinal);
        var (code, _, error) = await GossipProcess.RunAsync(
            """{"text": "hello"}""",
            [
                "publish", "greetings", "--whole", "--api", seed.Api,
                "--content-type", "application/json; type=greeting",
            ]);
        Assert.True(code == ExitCode.Done, error);
        var (console, written) = (Console.Out, new StringWriter { NewLine = "\n" });
        var synchronized = TextWriter.Synchronized(written);
        Console.SetOut(synchronized);
        try
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
            builder.Logging.ClearProviders();
            var options = new GossipOptions
            {
                Network = RigDefaults.Network,
                DataDirectory = Path.Combine(_folder, "data"),
                Listen = "127.0.0.1:0",
                Bootstrap = [seed.Listen],
            };
            builder.Services.AddGossip(options)
                .AddMessage<Greeting>("greeting")
                .WithTopicActor<Printer>("greetings", name: "printer");
            using var host = builder.Build();
            await host.StartAsync();
            await UntilAsync(() => Task.FromResult(Lines().Contains("Greeting 1: hello")));
            await host.StopAsync();
        }
        finally
        {
            Console.SetOut(console);
        }

        string[] Lines()
        {
            lock (synchronized)
            {
                return written.ToString().Split('\n');
            }
        }
    }

    /// <summary>A command of the tutorial, on free ports.</summary>
    private Task<GossipProcess> StartAsync(string command, params string[] more)
    {
        Assert.Contains($"\n{command} ", Tutorial, StringComparison.Ordinal);
        var role = command.Split(' ')[1];
        return GossipProcess.StartReadyAsync(
        [
            role, "--json", "--data", Path.Combine(_folder, role), "--listen", "127.0.0.1:0",
            "--api", "127.0.0.1:0", .. more,
        ]);
    }

    /// <summary>Gives the entry's id.</summary>
    private static async Task<string> PublishAsync(GossipProcess node, string text)
    {
        var (code, output, error) = await GossipProcess.RunAsync(
            text, ["publish", "news", "--api", node.Api]);
        Assert.True(code == ExitCode.Done, error);
        return output.Split("entry ")[1].Trim();
    }

    private static async Task<string?> RootAsync(GossipProcess node)
    {
        using var client = new HttpClient();
        using var topic = JsonDocument.Parse(
            await client.GetStringAsync($"{node.Api}/topics/news"));
        return topic.RootElement.GetProperty("root").GetString();
    }

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var late = new CancellationTokenSource(GossipProcess.Deadline);
        while (!await condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, late.Token);
        }
    }
}

public sealed record Greeting(string Text);

public sealed class Printer : TopicActor<Greeting>
{
    private int _count;

    // The node saves this state together with the actor's position in the topic.
    public Printer() => State(() => _count, count => _count = count);

    protected override Task OnMessageAsync(Greeting greeting, CancellationToken stop)
    {
        Console.WriteLine($"Greeting {++_count}: {greeting.Text}");
        return Task.CompletedTask;
    }
}
