using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip mqtt clients</c>: lists, shows and disconnects MQTT clients.</summary>
internal static class ClientsCommand
{
    public static Command Create()
    {
        var command = AddListing(new("clients", CommandHelp.Of(
            "Lists, shows and disconnects the MQTT clients of all nodes.",
            "The list has the connected clients and the absent persistent sessions. A client is "
            + "unreachable if its node is. WAITING counts queued and unacknowledged messages, and "
            + "+ means that there can be more. An unknown value is shown as ?. With --json, it "
            + "prints one object for each page.",
            "gossip mqtt clients --search pump")));
        var list = AddListing(new("list", CommandHelp.Of(
            "Lists MQTT clients, like gossip mqtt clients.",
            "gossip mqtt clients list --state absent")));
        Array.ForEach(
            [list, Show().WithWide(), Disconnect(), DeleteSession()], command.Subcommands.Add);
        return command;
    }

    private static Command AddListing(Command command)
    {
        var search = Option<string?>(
            "--search", "TEXT", "Only clients whose id, user or address contains this text.");
        var state = Option<string>("--state", null, "Only clients in this state.")
            .AcceptOnly("connected", "absent", "unreachable");
        var user = Option<string?>(
            "--user", "NAME", "Only the clients of this user. Use '' for anonymous clients.");
        var topic = Topic();
        Array.ForEach<Option>([search, state, user, topic], command.Options.Add);
        return command.WithWide().Asks(async call =>
        {
            var result = call.Result;
            var query = QueryOf(
                ("limit", "1000"), ("search", result.GetValue(search)),
                ("state", result.GetValue(state)), ("user", result.GetValue(user)),
                ("topic", result.GetValue(topic)));
            var clients = new List<MqttClientShape>();
            for (var next = ""; next is not null;)
            {
                var shown = await call.ShowAsync<MqttClientPageShape>(
                    new(HttpMethod.Get, $"/mqtt/clients?{query}&{QueryOf(("next", next))}"),
                    page => clients.AddRange(page.Clients));
                next = shown.Next;
            }

            if (!call.Terminal.IsJson)
            {
                MqttClientText.PrintTable(clients, call.Terminal, call.Names);
            }

            return ExitCode.Done;
        });
    }

    private static Command Show()
    {
        var command = new Command("show", CommandHelp.Of(
            "Shows an MQTT client with its subscriptions.", "gossip mqtt clients show pump-7"));
        var query = AddClientInputs(command);
        return command.Asks<MqttClientDetailsShape>(
            result => new(HttpMethod.Get, $"/mqtt/client?{query(result)}"),
            (details, call) => MqttClientText.PrintDetails(details, call.Terminal));
    }

    private static Command Disconnect()
    {
        var command = new Command("disconnect", CommandHelp.Of(
            "Closes the connection of an MQTT client, at whichever node it is.",
            "The client's will is published, after its delay if it has one. The client keeps a "
            + "persistent session, and can connect again. Exits with 1 if it is not connected.",
            "gossip mqtt clients disconnect pump-7"));
        var query = AddClientInputs(command);
        return command.Asks(async call =>
        {
            var result = await call.ShowAsync<MqttClientResultShape>(
                new(HttpMethod.Post, $"/mqtt/client/disconnect?{query(call.Result)}"),
                answer => PrintResult(answer, call.Terminal, answer.WasConnected
                    ? $"disconnected {answer.Id}"
                    : $"{answer.Id} is not connected"));
            return result.WasConnected ? ExitCode.Done : ExitCode.Failed;
        });
    }

    private static Command DeleteSession()
    {
        var command = new Command("delete-session", CommandHelp.Of(
            "Disconnects an MQTT client and deletes its session on all nodes.",
            "Its subscriptions and waiting messages are lost. It can connect again, and then gets "
            + "a new session.",
            "gossip mqtt clients delete-session pump-7"));
        var query = AddClientInputs(command);
        return command.Asks<MqttClientResultShape>(
            result => new(HttpMethod.Post, $"/mqtt/client/delete-session?{query(result)}"),
            (answer, call) =>
                PrintResult(answer, call.Terminal, $"deleted the session of {answer.Id}"));
    }

    private static void PrintResult(MqttClientResultShape result, Terminal terminal, string line)
    {
        terminal.PrintItem(ControlCharacters.Escape(line));
        if (!result.ReachedAllNodes)
        {
            terminal.Warn(
                "A node with an MQTT listener is unreachable. The client may be connected there.");
        }
    }

    /// <summary>Adds the inputs that select one client, and returns how to make their query.
    /// </summary>
    private static Func<ParseResult, string> AddClientInputs(Command command)
    {
        var id = Argument("ID", "The client id.");
        var user = Option<string?>(
            "--user", "NAME",
            "The client's user, if several have this id. Use '' for an anonymous client.");
        var topic = Topic();
        command.Arguments.Add(id);
        command.Options.Add(user);
        command.Options.Add(topic);
        return result => QueryOf(
            ("id", result.GetValue(id)), ("user", result.GetValue(user)),
            ("topic", result.GetValue(topic)));
    }

    private static Option<string?> Topic() => Option<string?>(
        "--topic", "TOPIC", "The topic of the listener, if the node runs several.");

    private static string QueryOf(params (string Name, string? Value)[] parameters) => string.Join(
        '&',
        from parameter in parameters
        where parameter.Value is not null
        select $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}");
}
