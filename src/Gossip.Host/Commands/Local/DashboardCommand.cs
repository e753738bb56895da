using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Actors.Platform;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip dashboard</c>: serves the dashboard for a shared database.</summary>
internal static class DashboardCommand
{
    public static Command Create(TimeProvider time)
    {
        var database = new DatabaseOptions();
        var port = Option("--port", "PORT", "The port on 127.0.0.1. 0 selects a free one.", 0)
            .Check(number => number is < 0 or > IPEndPoint.MaxPort
                ? $"--port must be from 0 to {IPEndPoint.MaxPort}."
                : null);
        var command = new Command("dashboard", CommandHelp.Of(
            "Serves the dashboard for a service's shared database.",
            "The service needs no HTTP API. Looking writes nothing to the database. The command "
            + "runs until you press Ctrl+C. On Linux, it answers only its own user and root. "
            + "If the system does not tell users apart, it prints a token that the page asks for.",
            "gossip dashboard --database-file shop.connection"));
        database.AddTo(command);
        command.Add(port);
        return command.Does((result, terminal, stop) =>
        {
            var settings = new ViewerSettings
            {
                Connection = database.Read(result, nodeFlag: null) ?? throw CommandException.Usage(
                    "Specify the database with --database, --database-file or "
                    + $"{EnvironmentNames.Database}. A running node serves its own dashboard, at "
                    + "/dashboard/ of its HTTP API."),
                Network = database.NetworkOf(result),
                Port = result.GetValue(port),
                Secret = LoopbackUsers.AreKnown() ? null : ViewerSettings.DrawSecret(),
            };
            return ServeAsync(settings, terminal, time, stop);
        });
    }

    public static async Task<int> ServeAsync(
        ViewerSettings settings, Terminal terminal, TimeProvider time, CancellationToken stop)
    {
        await using var viewer = await ViewerServer.StartAsync(settings, terminal, time, stop);
        var (url, token) = ($"{viewer.Address}/dashboard/", settings.Secret);
        terminal.Print(terminal.IsJson
            ? new JsonObject { ["dashboard"] = url, ["token"] = token }.ToJsonString()
            : $"The dashboard of '{viewer.Database.Name}' is at {url}"
                + (token is null ? "" : $" and asks for this token: {token}"));
        await Task.WhenAny(stop.AsTask());
        return ExitCode.Done;
    }
}
