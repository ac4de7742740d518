# Brazil: Carteira Nacional de Habilitação. Filiação lists the parents.
name: cnh
type: driving_licence
issuer: BRA
base: captions
titles: [Carteira Nacional de Habilitação, Departamento Nacional de Trânsito, Secretaria Nacional de Trânsito, Cat. Hab.]
names: whole
one_sided: true
fields:
  name: {captions: [Nome e sobrenome]}
  number: {captions: [Nº Registro, No Registro, Registro]}
  birth: {captions: ['Data, local e UF de nascimento']}
  other: {captions: [Doc. Identidade, Org. Emissor, CPF, 1ª Habilitação, Habilitação, Permissão, Cat. Hab., ACC, Observações, Nome social]}
