import{b as r}from"./chunk-CWSTCK3B.js";import{G as o,Ka as e,La as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
