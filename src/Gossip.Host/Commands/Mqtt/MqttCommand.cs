using System.CommandLine;

namespace Gossip.Host.Commands;

/// <summary><c>gossip mqtt</c>: manages the clients and messages of the MQTT listener.</summary>
internal static class MqttCommand
{
    public static Command Create() => new("mqtt",
        CommandHelp.Of(
            "Manages MQTT clients and retained messages, and imports from Mosquitto.",
            "gossip mqtt clients"))
    {
        ClientsCommand.Create(),
        RetainedCommand.Create(TimeProvider.System),
        MqttImportCommand.Create(TimeProvider.System),
    };
}
