using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>Commands that ask a node. Each has the options that select the node.</summary>
internal static class ClientCommand
{
    /// <summary>Runs an action with a connection to the node.</summary>
    public static Command Asks(this Command command, Func<ClientCall, Task<int>> action)
    {
        var client = new ClientOptions();
        client.AddTo(command);
        return command.Does(async (result, terminal, stop) =>
        {
            await using var viewer = await client.StartViewerAsync(result, terminal, stop);
            using var node = client.Connect(result, terminal);
            var usesNames = WideOption.Read(result) is not null && !terminal.IsJson;
            var names = usesNames ? await node.ReadNamesAsync(stop) : null;
            return await action(new(result, node, terminal, client.Again(result), stop)
            {
                ConnectTo = api => client.Connect(result, terminal, api),
                Database = viewer?.Database,
                Names = names is null ? ShortNames.None : new(names, terminal.IsWide),
            });
        });
    }

    /// <summary>
    /// Sends one request. Its answer is printed as JSON, or by <paramref name="show"/>.
    /// </summary>
    public static Command Asks<T>(
        this Command command, Func<ParseResult, HttpRequestMessage> request,
        Action<T, ClientCall> show) =>
        command.Asks(async call =>
        {
            await call.ShowAsync<T>(request(call.Result), answer => show(answer, call));
            return ExitCode.Done;
        });

    /// <summary>
    /// Sends one request. Its answer is printed as JSON, or as <paramref name="text"/>.
    /// </summary>
    public static Command Asks<T>(
        this Command command, Func<ParseResult, HttpRequestMessage> request,
        Func<T, string> text) =>
        command.Asks<T>(request, (answer, call) => call.Terminal.Print(text(answer)));

    /// <summary>
    /// Runs an action that prints a stream and connects by itself, until Ctrl+C or until the reader
    /// of standard output has gone.
    /// </summary>
    public static Command Follows(
        this Command command,
        Func<ParseResult, Func<NodeClient>, Terminal, CancellationToken, Task> action)
    {
        var client = new ClientOptions();
        client.AddTo(command);
        return command.Does(async (result, terminal, stop) =>
        {
            await using var viewer = await client.StartViewerAsync(result, terminal, stop);
            using var output = new OutputPipe(stop);
            try
            {
                await action(
                    result, () => client.Connect(result, terminal), terminal, output.Token);
            }
            catch (OperationCanceledException) when (output.Token.IsCancellationRequested)
            {
                // This is how a stream without an end ends.
            }

            return ExitCode.Done;
        });
    }
}

/// <summary>One run of a command that asks a node.</summary>
/// <param name="Result">The command line.</param>
/// <param name="Node">Connection to the node.</param>
/// <param name="Terminal">Output of the command.</param>
/// <param name="Again">Flags that a suggested command needs in order to ask the same node.</param>
/// <param name="Stop">Cancelled by Ctrl+C.</param>
internal sealed record ClientCall(
    ParseResult Result, NodeClient Node, Terminal Terminal, string Again, CancellationToken Stop)
{
    /// <summary>Connects to another node's API with the same credentials.</summary>
    public required Func<string, NodeClient> ConnectTo { get; init; }

    /// <summary>Null unless the command reads a database instead of asking a node.</summary>
    public DatabaseShape? Database { get; init; }

    public ShortNames Names { get; init; } = ShortNames.None;

    /// <summary>
    /// Sends a request. With --json its answer is printed as it came, else by
    /// <paramref name="show"/>.
    /// </summary>
    public async Task<T> ShowAsync<T>(HttpRequestMessage request, Action<T> show)
    {
        var body = await Node.SendAsync(request, Stop);
        var answer = NodeClient.Parse<T>(body);
        if (Terminal.IsJson)
        {
            Terminal.Print(body);
        }
        else
        {
            show(answer);
        }

        return answer;
    }
}
