using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>Prints what <c>gossip find</c> has found, with the commands that fix failures.
/// </summary>
internal sealed class StoryText(ClientCall call)
{
    public void Print(StoryShape story)
    {
        if (story.Warning is { } warning)
        {
            call.Terminal.Warn(warning);
        }

        if (story.MatchedBy == "none")
        {
            call.Terminal.Note(
                "found no message or timer with this key or id on this node; to search the "
                + "content of the messages, run: "
                + ShellCommand.Format(
                    "gossip find", [], ShellCommand.Option("--text", story.Query) + call.Again));
            return;
        }

        var counts = $"{Plural.Messages(story.Messages.Length + story.Omitted)}, "
            + Plural.Of(story.Timers.Length + story.OmittedTimers, "timer");
        PrintLine(story.Key is null ? counts : $"key {story.Key}: {counts}");
        PrintLine("");
        Array.ForEach(story.Messages, Print);
        if (story.Timers.Length > 0)
        {
            call.Terminal.Table(
                story.Timers,
                ("DUE", timer => Terminal.Time(timer.DueAt)),
                ("TOPIC", timer => call.Names.Topic(timer.Topic)),
                ("TIMER", timer => timer.MessageId),
                (Heading.Unless("TYPE", "-"), timer => timer.Type ?? "-"),
                (Heading.Unless("WAITS IN", "topic"), t => t.InOutbox ? "outbox" : "topic"));
        }

        if (story.Omitted + story.OmittedTimers > 0)
        {
            call.Terminal.Note(
                $"left out {Plural.Messages(story.Omitted)} and "
                + $"{Plural.Of(story.OmittedTimers, "timer")}; to see more, raise --limit");
        }
    }

    public void Print(FoundMessageShape message)
    {
        if (call.Terminal.IsJson)
        {
            call.Terminal.Print(ApiJson.Text(message));
            return;
        }

        PrintLine($"{Terminal.Time(message.Time)}  {call.Names.Topic(message.Topic)}"
            + Field("type", message.Type) + Field("key", message.PartitionKey)
            + Field("subject", message.Subject) + Field("message-id", message.MessageId));
        PrintLine($"  id: {message.Id}");
        PrintLine("  data: " + (message.Data is null ? $"{message.Bytes} bytes that are not text"
            : message.IsCut ? $"{message.Data}… ({message.Bytes} bytes)"
            : message.Data));
        PrintIfAny("  ", message.Note);
        foreach (var group in message.Groups)
        {
            PrintLine($"  group {group.Name}: {StateOf(group)}");
            PrintIfAny("    last error: ", group.LastError);
            PrintIfAny("    ", group.Note);
            foreach (var (purpose, verb) in group.GivenUp ? [] : RemediesFor(group.State))
            {
                PrintLine($"    {purpose}: " + ShellCommand.Format(
                    $"gossip group {verb}", [message.Topic, group.Name, message.Id], call.Again));
            }

            PrintIfAny("    to resume the group: ", !group.Paused ? null : ShellCommand.Format(
                "gossip group resume", [message.Topic, group.Name], call.Again));
        }

        PrintLine("");
    }

    private static string Field(string name, string? value) =>
        value is null ? "" : $"  {name}={value}";

    /// <summary>A group does not record whether it has handled a message or passed over it.
    /// </summary>
    private static string StateOf(GroupOutcomeShape group) => group.State switch
    {
        "handled" => "finished",
        "retrying" when group.GivenUp => "given up",
        "behind" => $"waiting behind {group.Behind}",
        "dead-letter" => "dead letter",
        var other => other,
    }
        + (group.Attempts is { } count ? $", {Plural.Of(count, "failed attempt")}" : "")
        + (group.NextAttempt is { } next ? $", next at {Terminal.Time(next)} or later" : "");

    private static (string Purpose, string Verb)[] RemediesFor(string state) => state switch
    {
        "retrying" => [("to retry it now", "retry"), ("to give it up", "give-up")],
        "dead-letter" => [("to retry it", "retry"), ("to discard it", "discard")],
        _ => [],
    };

    private void PrintIfAny(string label, string? text)
    {
        if (text is not null)
        {
            PrintLine(label + text);
        }
    }

    /// <summary>The text of a message must not begin a line, where it could imitate a command.
    /// </summary>
    private void PrintLine(string line) =>
        call.Terminal.Print(ControlCharacters.Escape(line.ReplaceLineEndings(" ")));
}
