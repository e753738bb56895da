namespace Gossip.Mqtt;

/// <summary>The codes with which a listener appears in its node's list of problems.</summary>
internal static class MqttProblemCodes
{
    public const string AccessFile = "mqtt-access-file";
    public const string Failed = "mqtt-failed";
    public const string Full = "mqtt-full";
    public const string NoPeer = "mqtt-no-peer";
    public const string NoSessions = "mqtt-no-sessions";
    public const string SharedWaiting = "mqtt-shared-waiting";
}
