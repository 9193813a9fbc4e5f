/** Certificate subjects are spelled as in Java, while rules and ACLs written for OpenSSL's spelling keep working. */
import { expect, it } from 'vitest';
import { javaSubject } from '../../src/platform/runtime/java-subject.ts';
import { parseMappingRules, Security } from '../../src/security/index.ts';

function sequence(...parts) {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([0x30, 0x82, content.length >> 8, content.length & 255]), content]);
}

/** The subject is the fifth field of a certificate without a version. */
const certificateWith = (subject) => sequence(sequence(...Array(4).fill(sequence()), Buffer.from(subject, 'hex')));

// Subjects made by `openssl req`, and their `X500Principal.getName()` in OpenJDK 17.0.15.
it.each([
  [
    '1.2.840.113549.1.9.1=#1611616c696365406578616d706c652e636f6d,CN=alice,OU=x,O=Acme\\, Inc.,L=M,ST=By,C=DE',
    '3079310b3009060355040613024445310b300906035504080c024279310a300806035504070c014d31133011060355040a0c0a41636d652c20496e632e310a3008060355040b0c0178310e300c06035504030c05616c6963653120301e06092a864886f70d0109011611616c696365406578616d706c652e636f6d',
  ],
  [
    'STREET=Main 1,CN=alice+UID=al,DC=example,DC=com',
    '306131133011060a0992268993f22c6401191603636f6d31173015060a0992268993f22c64011916076578616d706c653120300c06035504030c05616c6963653010060a0992268993f22c6401010c02616c310f300d06035504090c064d61696e2031',
  ],
  [
    'CN=a,1.3.6.1.4.1.311.60.2.1.3=#13024445,2.5.4.42=#0c0142,2.5.4.4=#0c0141,2.5.4.12=#0c024472,2.5.4.5=#13023432',
    '3053310b3009060355040513023432310b3009060355040c0c024472310a300806035504040c0141310a3008060355042a0c014231133011060b2b0601040182373c02010313024445310a300806035504030c0161',
  ],
  ['CN=\\#a\\=b\\+c\\<d\\>\\;\\"e\\\\f\\#', '301a3118301606035504030c0f23613d622b633c643e3b22655c6623'],
  ['CN=\\ \\ a b\\ \\ ', '30123110300e06035504030c0720206120622020'],
  ['CN=Jürgen 日本', '30193117301506035504030c0e4ac3bc7267656e20e697a5e69cac'],
  ['CN=a\nb\\\r', '300f310d300b06035504030c04610a620d'],
])('spells %j', (name, subject) => {
  expect(javaSubject(certificateWith(subject))).toBe(name);
});

it('decodes TeletexString and BMPString, and gives up on an indefinite length', () => {
  const subjects = ['3011310f300d060355040314064afc7267656e', '300f310d300b06035504031e0465e5672c', '300431800000'];
  expect(subjects.map((subject) => javaSubject(certificateWith(subject)))).toEqual(['CN=Jürgen', 'CN=日本', null]);
});

const SUBJECT = { java: '1.2.840.113549.1.9.1=#1603614062,CN=alice', openssl: 'emailAddress=a@b,CN=alice' };
const [JAVA, OPENSSL] = [`User:${SUBJECT.java}`, `User:${SUBJECT.openssl}`];
const acls = (...principals) => ({ acls: new Map(principals.map((principal) => [principal, { principal }])) });

function logIn({ rules = 'DEFAULT', superUsers = [], ...given }) {
  const image = { security: { acls: new Map(), quotas: new Map(), ...given } };
  const security = new Security(
    { mappingRules: parseMappingRules(rules), superUsers, tokens: null, bootstrap: null },
    { image: () => image, ports: { clock: { now: () => 0 } } },
  );
  return { image, login: security.checkCertificate(SUBJECT).login };
}

it.each([
  ['nothing names it', {}, JAVA],
  ['an ACL from Kafka names it', acls(JAVA), JAVA],
  ['an ACL has the older name', acls(JAVA, OPENSSL), OPENSSL],
  ['super.users has the older name', { superUsers: [OPENSSL] }, OPENSSL],
  [
    'a quota has the older name',
    { quotas: new Map([['', { entity: [{ type: 'user', name: SUBJECT.openssl }] }]]) },
    OPENSSL,
  ],
  ['only the older name matches a rule', { rules: 'RULE:emailAddress=(.*),CN=.*/$1/' }, 'User:a@b'],
  [
    'an ACL has the result of such a rule',
    { rules: 'RULE:emailAddress=(.*),CN=.*/$1/,DEFAULT', ...acls('User:a@b') },
    'User:a@b',
  ],
  ['no rule matches', { rules: 'RULE:CN=(.*)/$1/' }, undefined],
])('chooses the principal when %s', (_title, cluster, principal) => {
  expect(logIn(cluster).login?.principal).toBe(principal);
});

it('ends a login that was named before the node had its ACLs', () => {
  const { image, login } = logIn({});
  expect(login.isRevoked()).toBe(false);
  image.security = { ...image.security, ...acls(OPENSSL) };
  expect(login.isRevoked()).toBe(true);
});
