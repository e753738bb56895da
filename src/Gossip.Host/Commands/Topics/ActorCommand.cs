using System.CommandLine;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip actor</c>: lists a node's topic actors, and resumes parked ones.</summary>
internal static class ActorCommand
{
    private const string Parked = "parked";

    public static Command Create() => new("actor",
        CommandHelp.Of(
            "Lists and resumes the topic actors of a node.",
            "To run a topic actor in a node, use --actor with gossip seed or gossip member.",
            "gossip actor list"))
    {
        List(), Resume(),
    };

    private static Command List() => new Command("list",
        CommandHelp.Of(
            "Lists the topic actors that the node runs.",
            "Exits with 1 if an actor is parked, also if it will try again by itself. "
            + LagText.Help,
            "gossip actor list")).WithWide().Asks(async call =>
        {
            var answer = await call.ShowAsync<ActorsShape>(
                new(HttpMethod.Get, "/actors"), answer => Print(answer.Actors, call));
            return answer.Actors.Any(actor => actor.State == Parked)
                ? ExitCode.Failed
                : ExitCode.Done;
        });

    private static void Print(ActorShape[] actors, ClientCall call)
    {
        if (actors.Length == 0)
        {
            call.Terminal.Note(
                "this node runs no topic actors; to add one, start the node with: gossip member "
                + "--actor");
            return;
        }

        call.Terminal.Table(actors,
            ("TOPIC", a => call.Names.Topic(a.Topic)),
            ("NAME", a => a.Name), ("STATE", a => a.State),
            ("POSITION", a => a.Position), ("LAG", a => a.Lag), ("FAILURES", a => a.Failures),
            ("SKIPPED", a => a.Skipped.Length + a.SkippedMessages.Length),
            ("MESSAGES", LagText.Messages), ("OLDEST", LagText.Oldest));
        foreach (var actor in actors.Where(actor => actor.State == Parked))
        {
            Explain(actor, call);
        }
    }

    /// <summary>Prints where and why a topic actor is parked, and the commands that help.</summary>
    private static void Explain(ActorShape actor, ClientCall call)
    {
        var resume = ShellCommand.Format(
            "gossip actor resume", [actor.Topic, actor.Name], call.Again);
        call.Terminal.Print("");
        call.Terminal.Print(
            $"{actor.Topic}/{actor.Name} is parked {Place(actor)} after "
            + $"{Plural.Of(actor.Failures, "failure")}: {actor.LastError}");
        if (actor.NextRetry is { } time)
        {
            call.Terminal.Print($"  next retry     {Terminal.Time(time)}");
        }

        call.Terminal.Print(actor.ParkedAt is { } position
            ? "  show entry     "
                + ShellCommand.Format(
                    "gossip tail", [actor.Topic], $" --no-follow --from {position - 1}{call.Again}")
                + $"\n  retry          {resume}"
                + $"\n  skip           {ShellCommand.AddOptions(resume, " --skip")}"
                + (actor.MessagesToSkip > 1 ? $"\n                 This skips {Loss(actor)}." : "")
            : $"  Fix the actor and restart the node.\n  retry          {resume}");
    }

    private static string Place(ActorShape actor) => actor.ParkedAt is { } position
        ? $"at position {position}{(actor.ParkedAtIndex is { } index ? $", index {index}" : "")}"
        : "at startup";

    private static string Loss(ActorShape actor) => actor switch
    {
        { ParkedAtIndex: { } index } =>
            $"the message with index {index} at position {actor.ParkedAt}",
        { MessagesToSkip: > 1 and var count } =>
            $"all {count} messages of the entry at position {actor.ParkedAt}",
        _ => $"position {actor.ParkedAt}",
    };

    /// <summary>An actor that is not parked at an entry gives up its state instead.</summary>
    internal static string DescribeSkip(ActorShape actor) => actor.ParkedAt is not null
        ? $"{actor.Topic}/{actor.Name} continues without {Loss(actor)}"
        : actor.MessagesToSkip == 0
        ? $"{actor.Topic}/{actor.Name} keeps its state and continues without the deleted messages"
        : $"{actor.Topic}/{actor.Name} discards its saved state and starts again from the oldest "
            + "remaining entry";

    private static Command Resume()
    {
        var topic = Argument("TOPIC", "The topic that the actor reads.");
        var name = Argument("NAME", "The actor's name, as gossip actor list shows it.");
        var skip = Flag("--skip",
            "Skip the message that failed, for this actor and permanently. An actor that handles "
            + "whole entries skips all messages of the entry; gossip actor list says how many. "
            + "If the actor is parked because of its snapshot, discard its saved state.");
        return new Command("resume", CommandHelp.Of(
            "Resumes a parked topic actor.",
            "gossip actor resume orders Totals --skip"))
        {
            topic, name, skip,
        }.Asks<ActorShape>(
            result => new(HttpMethod.Post, NodeClient.Path(result.GetValue(topic)!,
                $"/actors/{NodeClient.EncodeSegment(result.GetValue(name)!)}/resume"
                + (result.GetValue(skip) ? "?skip=true" : ""))),
            (actor, call) => call.Terminal.Print(call.Result.GetValue(skip)
                ? DescribeSkip(actor)
                : $"{actor.Topic}/{actor.Name} is retrying {Place(actor)}; to check it, run: "
                    + $"gossip actor list{call.Again}"));
    }
}
