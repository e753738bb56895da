using System.Text;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Runs a program for each message of a consumer group, one at a time.</summary>
internal sealed class GroupWork(GroupClient group, WorkProgram program, Terminal terminal)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

    /// <summary>The exit code that makes a message a dead letter at once.</summary>
    public int? PermanentCode { get; init; }

    public async Task RunAsync(long count, CancellationToken stop)
    {
        await group.OpenAsync(stop);
        for (var runs = 0L; runs < count;)
        {
            stop.ThrowIfCancellationRequested();
            foreach (var message in await group.FetchAsync(1, Wait, stop))
            {
                var result = await group.HoldAsync([message], () => HandleAsync(message, stop));
                runs++;
                if (terminal.IsJson)
                {
                    terminal.Print(CommandJson.Text(result));
                }
            }
        }
    }

    private async Task<WorkResultShape> HandleAsync(
        FetchedMessageShape message, CancellationToken stop)
    {
        var (code, error) = await RunProgramAsync(message, stop);
        string outcome;
        if (code == 0)
        {
            outcome = await group.AcknowledgeAsync([message]) ? "acknowledged" : "unacknowledged";
        }
        else if (stop.IsCancellationRequested)
        {
            // Ctrl+C in a terminal also reaches the program, which is not the message's fault.
            await group.ReleaseAsync([message]);
            outcome = "released";
        }
        else
        {
            var reason = $"Exit code {code}. {error}".TrimEnd();
            await group.RejectAsync(message, reason, isPermanent: code == PermanentCode);
            terminal.Note(
                $"attempt {message.Attempt} at message {message.Id} failed with exit code {code}");
            outcome = "rejected";
        }

        return new(message.Id, message.Attempt, code, outcome);
    }

    private async Task<(int Code, string Error)> RunProgramAsync(
        FetchedMessageShape message, CancellationToken stop)
    {
        await using var notice = stop.Register(() => terminal.Note(
            "waiting for the running command to finish; a second Ctrl+C exits at once"));
        try
        {
            using var variables =
                new WorkVariables(message, group.TopicOf(message), group.Group, terminal);
            return await program.RunAsync(
                message.Data is { } text
                    ? Encoding.UTF8.GetBytes(text)
                    : Convert.FromBase64String(message.Base64!),
                variables.All);
        }
        catch (CommandException)
        {
            await group.ReleaseAsync([message]);
            throw;
        }
    }
}
