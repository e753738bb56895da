using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Fleets;

/// <summary>An application that maps the API of a node which is already running.</summary>
internal sealed class ServedNode(Application application) : IAsyncDisposable
{
    public string Url => $"{application.Address}/gossip";

    public static async Task<ServedNode> StartAsync(GossipNode node)
    {
        var application = await Application.StartAsync(
            services => services.AddSingleton(node), app => app.MapGossip());
        await Cluster.UntilAsync(
            async () => await application.AskAsync("GET /gossip/version") == "200",
            () => "The API has not started.");
        return new(application);
    }

    public Task<string> GetAsync(string path) => application.TextAsync($"GET /gossip{path}");

    public Task<(int Code, string Output, string Error)> RunAsync(string command) =>
        InProcess.RunAsync([.. command.Split(' '), "--api", Url]);

    /// <summary>Repeats a command until its output matches, and returns that output.</summary>
    public Task<string> WaitForOutputAsync(string command, string pattern) =>
        WaitForAsync(async () => (await RunAsync(command)).Output, pattern);

    public Task<string> WaitForMetricAsync(string pattern) =>
        WaitForAsync(() => GetAsync("/metrics"), pattern);

    public ValueTask DisposeAsync() => application.DisposeAsync();

    private static async Task<string> WaitForAsync(Func<Task<string>> read, string pattern)
    {
        var text = "";
        await Cluster.UntilAsync(
            async () =>
            {
                text = await read();
                return Regex.IsMatch(text, pattern, RegexOptions.Multiline);
            },
            () => $"'{pattern}' does not match: {text}");
        return text;
    }
}
