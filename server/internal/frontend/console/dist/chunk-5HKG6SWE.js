import{a as o}from"./chunk-KCF3HMCC.js";import"./app.js";export{o as Concealed};
