using System.Globalization;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Runs a program for each message of a consumer group, one at a time.</summary>
internal sealed class GroupWork(GroupClient group, WorkProgram program, Terminal terminal)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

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
            await group.RejectAsync(message, $"Exit code {code}. {error}".TrimEnd());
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
            // Not GOSSIP_…: the program may run gossip, which reads such variables as settings.
            return await program.RunAsync(
                message.Data is { } text
                    ? Encoding.UTF8.GetBytes(text)
                    : Convert.FromBase64String(message.Base64!),
                new()
                {
                    ["MESSAGE_ID"] = message.Id,
                    ["MESSAGE_TOPIC"] = group.Topic,
                    ["MESSAGE_SUBJECT"] = SubjectOf(message),
                    ["MESSAGE_GROUP"] = group.Group,
                    ["MESSAGE_ATTEMPT"] = message.Attempt.ToString(CultureInfo.InvariantCulture),
                });
        }
        catch (CommandException)
        {
            await group.ReleaseAsync([message]);
            throw;
        }
    }

    /// <summary>An author can put anything into the header, also what no variable can hold.
    /// </summary>
    private static string SubjectOf(FetchedMessageShape message) =>
        message.Headers?.GetValueOrDefault(Payload.SubjectHeader) is { } subject
        && SubjectPattern.RefusalOf(subject, isPattern: false) is null
            ? subject
            : "";
}
