namespace Gossip.Mqtt;

/// <summary>What a client certificate means at an <c>mqtts</c> or <c>wss</c> address.</summary>
public enum MqttClientCertificate
{
    /// <summary>The listener asks for no certificate.</summary>
    None,

    /// <summary>A client needs a valid certificate, and its password is checked too.</summary>
    Required,

    /// <summary>A client needs a valid certificate, whose common name is its user name.</summary>
    Name,

    /// <summary>
    /// A client needs a valid certificate, whose subject is its user name, such as
    /// <c>CN=pump-7,O=Example</c>.
    /// </summary>
    Subject,
}
