using System.CommandLine;
using System.Text;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Mqtt;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using MQTTnet.Protocol;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip mqtt retained</c>: lists, sets and deletes retained messages.</summary>
internal static class RetainedCommand
{
    public static Command Create(TimeProvider time) => new("retained",
        CommandHelp.Of(
            "Lists, sets, deletes and copies retained messages.",
            "Subscribers at all nodes get each change as if a client had published it.",
            "gossip mqtt retained list \"sensors/#\""))
    {
        List(), Set().RequireUtf8(), Delete().RequireUtf8(), RetainedCopyCommand.Create(time),
    };

    public static Option<string> Topic() => Option(
        "--topic", "TOPIC", "The listener's topic, as in mqtt.topic.", new MqttOptions().Topic);

    public static string? RefusalOfFilter(string? filter) =>
        filter is null || (TopicFilter.IsValid(filter) && !TopicFilter.IsShared(filter))
            ? null
            : $"'{filter}' is not an MQTT filter. A + stands for one level, and # for the rest.";

    private static Command List()
    {
        var filter = OptionalArgument("FILTER", "An MQTT filter. Default: all names.")
            .Check(RefusalOfFilter);
        var topic = Topic();
        return new Command("list", CommandHelp.Of(
            "Prints retained messages.",
            "Each line has a name, a tab and the payload, with line breaks escaped. With --json, "
            + "it prints one object for each message.",
            "gossip mqtt retained list sensors/+/temperature"))
        {
            filter, topic,
        }.Asks(async call =>
        {
            var (result, terminal) = (call.Result, call.Terminal);
            var retained = new RetainedMessages(call.Node, result.GetValue(topic)!);
            var values = retained.ListAsync(result.GetValue(filter) ?? "#", call.Stop);
            await foreach (var value in values)
            {
                terminal.PrintItem(
                    terminal.IsJson ? ApiJson.Text(value) : LatestText.LineOf(value, terminal));
            }

            return ExitCode.Done;
        });
    }

    private static Command Set()
    {
        var payload = Argument("PAYLOAD", "Any text.").Check(text => text.Length == 0
            ? "A retained message cannot be empty. To delete one, use gossip mqtt retained delete."
            : null);
        var qos = Option("--qos", "N", "The QoS of the message.", 1)
            .Check(level => level is < 0 or > 2 ? "--qos must be 0, 1 or 2." : null);
        var name = Name().Check(text => SystemNames.IsFigure(text)
            ? $"'{text}' always has the listener's own value, and cannot be set."
            : null);
        var command = new Command("set", CommandHelp.Of(
            "Sets the retained message of a name.",
            "gossip mqtt retained set config/pump-7/interval 30"))
        {
            name, payload, qos,
        };
        return Writes(command, result => CreateMessage(
            result.GetValue(name)!, result.GetValue(payload)!, result.GetValue(qos)));
    }

    private static Command Delete()
    {
        var name = Name();
        var command = new Command("delete", CommandHelp.Of(
            "Deletes the retained message of a name.",
            "Subscribers get an empty message, also if the name had no retained one.",
            "gossip mqtt retained delete config/pump-7/interval"))
        {
            name,
        };
        return Writes(command, result => CreateMessage(result.GetValue(name)!, "", qos: 1));
    }

    private static Command Writes(Command command, Func<ParseResult, ClientMessage> message)
    {
        var topic = Topic();
        var acks = new AcksOptions();
        command.Options.Add(topic);
        acks.AddWaitingTo(command);
        return command.Asks(async call =>
        {
            var result = call.Result;
            var request = new RetainedMessages(call.Node, result.GetValue(topic)!)
                .CreateWrite([message(result)], acks.Of(result));
            var answer = await call.ShowAsync<LatestReceiptsShape>(request, _ => { });
            return answer.Receipts[0].Superseded
                ? throw CommandException.Failed(
                    "retained-superseded",
                    "The retained message has not changed, because the name has a newer one.")
                : ExitCode.Done;
        });
    }

    private static ClientMessage CreateMessage(string name, string payload, int qos) => new(
        name, Encoding.UTF8.GetBytes(payload),
        ClientMessage.HeadersOf(new() { QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos }),
        IsRetained: true, TimeToLive: null);

    private static Argument<string> Name() =>
        Argument("NAME", "An MQTT name, without wildcards.").Check(name =>
            TopicFilter.IsValidName(name)
                ? null
                : $"'{name}' is not an MQTT name. A name is not empty, and contains no + or #.");
}
